package io.ratiskv.internal;

/**
 * Marks a watch listener for whose start a caller waits. Its watch ends if it has not started
 * within the client's timeout, whereas other watches keep trying. Writes do not wait for its start,
 * because they may belong to other users of the client.
 */
public interface MustStartInTime {}
