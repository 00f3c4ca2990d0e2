/** Servers on this machine, to play with (kv dev), and what measures them and others (kv bench). */
@NullMarked
package io.ratiskv.cli.dev;

import org.jspecify.annotations.NullMarked;
