/**
 * Distributed coordination on the Java client: {@link io.ratiskv.recipes.KvLock} and related locks,
 * {@link io.ratiskv.recipes.LeaderElection}, {@link io.ratiskv.recipes.KvWorkQueue}, {@link
 * io.ratiskv.recipes.KvLog}, {@link io.ratiskv.recipes.KvGroup}, {@link io.ratiskv.recipes.KvLatch}
 * and {@link io.ratiskv.recipes.KvBarrier}.
 *
 * <p>The keys of a recipe start with its name and {@code #}. No constructor contacts the cluster.
 */
@NullMarked
package io.ratiskv.recipes;

import org.jspecify.annotations.NullMarked;
