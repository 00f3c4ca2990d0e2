package io.ratiskv.service.security;

/** The kind of access to a key. */
public enum Action {
  READ,
  WRITE
}
