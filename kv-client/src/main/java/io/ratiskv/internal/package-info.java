/** Utilities that the client and the recipes share. Not part of the API. */
@NullMarked
package io.ratiskv.internal;

import org.jspecify.annotations.NullMarked;
