/** Tests of the rocksdb engine: changing engines, crashes, corrupt files and full disks. */
package io.ratiskv.it.engine;
