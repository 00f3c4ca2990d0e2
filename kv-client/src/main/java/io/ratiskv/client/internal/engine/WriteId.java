package io.ratiskv.client.internal.engine;

/** Identifies a write on the servers, by its position in its batch. */
public record WriteId(BatchId batch, int position) {}
