package io.ratiskv.client;

/**
 * The result of an append.
 *
 * @param applied false if a condition failed
 * @param version the version of this append if it was applied, otherwise the key's current version;
 *     0 if the key does not exist
 * @param length the length of the value in bytes immediately after this append; 0 if it was not
 *     applied
 */
public record AppendResult(boolean applied, long version, int length) {}
