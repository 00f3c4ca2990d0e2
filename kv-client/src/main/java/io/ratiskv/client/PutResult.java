package io.ratiskv.client;

/**
 * The result of a put.
 *
 * @param applied false if a condition failed
 * @param version the version of this put if it was applied, otherwise the key's current version; 0
 *     if the key does not exist
 */
public record PutResult(boolean applied, long version) {}
