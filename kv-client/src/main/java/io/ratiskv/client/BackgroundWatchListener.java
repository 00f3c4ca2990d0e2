package io.ratiskv.client;

/**
 * A {@link WatchListener} that runs on the client's own threads instead of the {@linkplain
 * KvClientBuilder#callbackExecutor callback executor}. Use it to wake threads that may belong to
 * that executor: the notification then arrives even if the executor is saturated.
 */
public interface BackgroundWatchListener extends WatchListener {}
