/** Lets the leader serve linearizable reads without a log entry, by querying its peers' terms. */
@NullMarked
package io.ratiskv.service.readindex;

import org.jspecify.annotations.NullMarked;
