package io.ratiskv.client;

/**
 * The result of a delete.
 *
 * @param applied whether a key was deleted; false if it did not exist or a condition failed
 * @param version the version of the delete, which is greater than every earlier version of the key;
 *     the key's current version if a condition failed; 0 if the key did not exist
 */
public record DeleteResult(boolean applied, long version) {}
