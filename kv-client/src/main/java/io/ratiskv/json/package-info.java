/**
 * JSON codecs based on Jackson. The client does not include Jackson: add Jackson 2 (as in Spring
 * Boot 3) for {@link io.ratiskv.json.Jackson2Codec}, or Jackson 3 (as in Spring Boot 4) for {@link
 * io.ratiskv.json.Jackson3Codec}.
 */
@NullMarked
package io.ratiskv.json;

import org.jspecify.annotations.NullMarked;
