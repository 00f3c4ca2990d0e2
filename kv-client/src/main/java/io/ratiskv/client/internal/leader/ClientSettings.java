package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The settings of one client.
 *
 * @param cluster the expected cluster name; empty to accept any
 * @param rejectsReset whether calls fail once the cluster's epoch has changed
 */
public record ClientSettings(
    List<Endpoint> endpoints,
    String cluster,
    boolean rejectsReset,
    int maxPendingOperations,
    long maxPendingBytes,
    long maxBufferedReadBytes,
    Executor callbackExecutor,
    Tuning tuning) {}
