/** YCSB's workloads on Ratis KV and etcd, and a comparison of blocking with asynchronous calls. */
@NullMarked
package io.ratiskv.ycsb;

import org.jspecify.annotations.NullMarked;
