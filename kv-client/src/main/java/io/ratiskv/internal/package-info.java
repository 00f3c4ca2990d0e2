/** Utilities that the client shares with the modules above it. Not part of the API. */
@NullMarked
package io.ratiskv.internal;

import org.jspecify.annotations.NullMarked;
