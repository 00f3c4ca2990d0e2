/** RocksDB as the database of the disk engine. It stores rows, and does not know their meaning. */
@NullMarked
package io.ratiskv.rocksdb;

import org.jspecify.annotations.NullMarked;
