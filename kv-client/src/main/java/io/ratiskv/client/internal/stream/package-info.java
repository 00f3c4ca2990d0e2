/** Scans and watches, which have streaming responses. Not part of the API. */
@NullMarked
package io.ratiskv.client.internal.stream;

import org.jspecify.annotations.NullMarked;
