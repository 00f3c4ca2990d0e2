/**
 * The life cycle of a call: queueing, batching, retries and the completion of its future. Start
 * with {@link io.ratiskv.client.internal.engine.Engine}. Not public API.
 */
@NullMarked
package io.ratiskv.client.internal.engine;

import org.jspecify.annotations.NullMarked;
