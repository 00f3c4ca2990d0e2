/**
 * Tests of servers in separate processes, as users run them, under signals, full or failing disks,
 * network partitions, clock jumps and file corruption.
 *
 * <p>Some faults require root and a Linux tool. {@link io.ratiskv.it.process.Tool} detects those,
 * and a test whose tool is missing is skipped with a notice.
 */
@NullMarked
package io.ratiskv.it.process;

import org.jspecify.annotations.NullMarked;
