/**
 * Reading and writing keys: get, put, append, delete, increment, expire, scan, watch, txn, lock.
 */
@NullMarked
package io.ratiskv.cli.data;

import org.jspecify.annotations.NullMarked;
