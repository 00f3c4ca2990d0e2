/** Plain Apache Ratis: a map as the state machine, called through {@code RaftClient}. */
@NullMarked
package kvbench.ratis;

import org.jspecify.annotations.NullMarked;
