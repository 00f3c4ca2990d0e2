/** A scaled-down TPC-C on typed maps. */
@NullMarked
package io.ratiskv.tpcc;

import org.jspecify.annotations.NullMarked;
