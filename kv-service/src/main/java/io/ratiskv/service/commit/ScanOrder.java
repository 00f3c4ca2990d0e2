package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.ScanRequest;
import org.jspecify.annotations.Nullable;

/**
 * The pending writes that a scan, a new read view or the start of a watch follows.
 *
 * @param followsAllClients the value of {@link Request.ReadOnly#followsAllClients}
 * @param origin the value of {@link Request#origin}
 */
public record ScanOrder(boolean followsAllClients, @Nullable String origin) {
  private static final ScanOrder NONE = new ScanOrder(false, null);
  private static final ScanOrder ALL = new ScanOrder(true, null);

  /**
   * Returns the order that a request asks for.
   *
   * @param origin empty if the client cannot be recognized
   */
  public static ScanOrder of(ScanRequest request, String origin) {
    if (request.hasConditions() && !request.getMayOvertake()) {
      return ALL;
    }
    return switch (request.getOrder()) {
      case AFTER_ACKNOWLEDGED_WRITES -> NONE;
      case AFTER_OWN_WRITES -> origin.isEmpty() ? ALL : new ScanOrder(false, origin);
      case AFTER_ALL_WRITES, UNRECOGNIZED -> ALL;
    };
  }
}
