/**
 * The commands that read and write keys: get, put, append, delete, increment, expire, scan, watch,
 * txn and lock.
 */
@NullMarked
package io.ratiskv.cli.data;

import org.jspecify.annotations.NullMarked;
