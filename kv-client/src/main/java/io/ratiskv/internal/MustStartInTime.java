package io.ratiskv.internal;

/**
 * Marks a watch listener for whose start a caller waits. Its watch ends if it has not started
 * within the client's timeout, whereas other watches keep trying. Without a position, it sees only
 * the writes that follow its start.
 */
public interface MustStartInTime {}
