/**
 * Tests of whole clusters, under load and faults. There are two ways to start a cluster: {@link
 * io.ratiskv.it.KvCluster} in this JVM, and {@link io.ratiskv.it.process.KvProcesses} as processes.
 */
@NullMarked
package io.ratiskv.it;

import org.jspecify.annotations.NullMarked;
