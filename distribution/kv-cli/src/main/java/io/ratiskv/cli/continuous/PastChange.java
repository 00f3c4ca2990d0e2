package io.ratiskv.cli.continuous;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/**
 * What one operation did to one key. Its values can be read only while it is being reported.
 *
 * @param value null if the key was deleted
 * @param previous null if the key did not exist
 */
public record PastChange(
    Bytes key, long version, @Nullable Value value, @Nullable Value previous, Origin origin) {
  /**
   * When and by whom a change was made.
   *
   * @param wallMillis the leader's time in milliseconds since 1970; 0 if it is unknown
   * @param clusterMillis the cluster time, by which keys expire
   * @param principal empty without client certificates, and for an expiry
   * @param session 0 for an expiry
   */
  public record Origin(
      long epoch, long wallMillis, long clusterMillis, String principal, long session) {
    public boolean isExpiry() {
      return session == 0;
    }
  }
}
