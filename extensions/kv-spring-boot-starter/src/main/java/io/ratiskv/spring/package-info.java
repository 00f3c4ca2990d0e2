/** Configures a client in a Spring Boot application. */
@NullMarked
package io.ratiskv.spring;

import org.jspecify.annotations.NullMarked;
