/** Leader discovery and the client's connection to the leader. Not part of the API. */
@NullMarked
package io.ratiskv.client.internal.leader;

import org.jspecify.annotations.NullMarked;
