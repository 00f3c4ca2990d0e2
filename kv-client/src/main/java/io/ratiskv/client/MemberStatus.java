package io.ratiskv.client;

import org.jspecify.annotations.Nullable;

/**
 * The status of a member, as another server obtained it.
 *
 * @param id the member's id
 * @param endpoint the member's client address, {@code host:port}
 * @param status null if the member did not respond
 * @param error why the member did not respond; empty if it did
 */
public record MemberStatus(
    String id, String endpoint, @Nullable ServerStatus status, String error) {}
