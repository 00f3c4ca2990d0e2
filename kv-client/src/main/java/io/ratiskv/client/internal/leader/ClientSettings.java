package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The settings of one client.
 *
 * @param cluster the expected cluster name; empty to accept any
 * @param firstEpoch supplies the only epoch that the client may start with; 0 to accept any. It is
 *     asked for each server until one is admitted
 * @param rejectsReset whether calls fail once the cluster's epoch has changed
 */
public record ClientSettings(
    List<Endpoint> endpoints,
    String cluster,
    LongSupplier firstEpoch,
    boolean rejectsReset,
    int maxPendingOperations,
    long maxPendingBytes,
    long maxBufferedReadBytes,
    Executor callbackExecutor,
    Tuning tuning) {}
