package io.ratiskv.service.security;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The role of a certificate's owner. */
public enum Role {
  /**
   * A server of the cluster. The peer port accepts no other role. It may access all keys, because
   * it acts for its HTTP clients, whose permissions it checks itself.
   */
  PEER,
  /** An operator, who may perform any operation on the client port. */
  ADMIN,
  /** A client that may read and write, subject to the access rules. */
  CLIENT,
  /** A client that may only read, subject to the access rules. */
  READ_ONLY,
  /** A monitoring system, which may read the status and the metrics, but no keys. */
  MONITOR,
  /** A client of a port that requires no certificate. Has the same permissions as ADMIN. */
  ANONYMOUS;

  /** Returns the name used in certificates and access rules, such as {@code read-only}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Parses the result of {@link #toString}; empty for ANONYMOUS, which no certificate has. */
  public static Optional<Role> parse(String text) {
    return Arrays.stream(values())
        .filter(role -> role != ANONYMOUS && role.toString().equals(text))
        .findAny();
  }

  /** Returns whether the role may access all keys, regardless of the access rules. */
  public boolean isUnlimited() {
    return this == ADMIN || this == ANONYMOUS || this == PEER;
  }
}
