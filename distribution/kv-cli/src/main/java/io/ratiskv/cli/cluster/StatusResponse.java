package io.ratiskv.cli.cluster;

import static java.util.Objects.requireNonNullElse;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.server.monitor.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.jspecify.annotations.Nullable;

/**
 * The result of requesting one server's status.
 *
 * @param id the server's id; "?" if it is unknown
 * @param status null if the request failed
 * @param error why the request failed; empty on success
 */
record StatusResponse(String id, String endpoint, @Nullable ServerStatus status, String error) {
  /** Netty's prefix before the operating system's message, such as "Connection refused". */
  private static final Pattern NETTY_PREFIX =
      Pattern.compile("^\\w+\\(\\.\\.\\) failed with error\\(-?\\d+\\): ");

  private static final List<String> TITLES =
      List.of(
          ("SERVER,ENDPOINT,ROLE,TERM,COMMIT,APPLIED,SNAPSHOT,KEYS,BYTES,SESSIONS,DUPLICATES,"
                  + "LOG BYTES,DIGEST")
              .split(",", -1));

  /** The left-aligned columns. All others are numeric and right-aligned. */
  private static final Set<String> LEFT_ALIGNED = Set.of("SERVER", "ENDPOINT", "ROLE", "DIGEST");

  StatusResponse(String endpoint, @Nullable ServerStatus status, String error) {
    this(status == null ? "?" : status.server(), endpoint, status, error);
  }

  static StatusResponse ask(KvAdmin admin, String endpoint) {
    try {
      return new StatusResponse(endpoint, admin.status(endpoint), "");
    } catch (KvException e) {
      String words = String.valueOf(Throwables.getRootCause(e).getMessage());
      return new StatusResponse(endpoint, null, NETTY_PREFIX.matcher(words).replaceFirst(""));
    }
  }

  /** Returns this response, or an error response if the server belongs to another cluster. */
  StatusResponse within(ClusterIdentity cluster) {
    ClusterIdentity found =
        status == null ? cluster : new ClusterIdentity(status.cluster(), status.epoch());
    return found.matches(cluster)
        ? this
        : new StatusResponse(endpoint, null, "the address leads to " + found);
  }

  static String digest(ServerStatus status) {
    return String.format(Locale.ROOT, "%016x", status.data().digest());
  }

  /** Returns the response as JSON, with the same field names as the server's {@code /status}. */
  Json json() {
    Json json = new Json().put("endpoint", endpoint);
    if (status == null) {
      return json.put("error", error);
    }
    ServerStatus.Raft raft = status.raft();
    ServerStatus.Data data = status.data();
    ServerStatus.Storage storage = status.storage();
    ServerStatus.Step step = requireNonNullElse(status.step(), new ServerStatus.Step("", 0, 0));
    return json.put("cluster", status.cluster())
        .put("epoch", status.epoch())
        .put("featureLevel", status.featureLevel())
        .put("server", status.server())
        .put("uptimeMillis", status.uptime().toMillis())
        .put("ready", status.ready())
        .put("readiness", status.readiness())
        .put("role", raft.role().name().toLowerCase(Locale.ROOT))
        .put("term", raft.term())
        .put("leader", raft.leader())
        .put("leaderEndpoint", raft.leaderEndpoint())
        .put("commitIndex", raft.commitIndex())
        .put("appliedIndex", raft.appliedIndex())
        .put("snapshotIndex", raft.snapshotIndex())
        .put("logBytes", raft.logBytes())
        .put("keys", data.keys())
        .put("bytes", data.bytes())
        .put("digest", digest(status))
        .put("digestIndex", data.digestIndex())
        .put("operations", data.operations())
        .put("keysRead", data.keysRead())
        .put("expiringKeys", data.expiringKeys())
        .put("leases", data.leases())
        .put("dataBytes", data.size())
        .put("dataBytesLimit", data.sizeLimit())
        .put("sessions", status.sessions().open())
        .put("sessionTtlMillis", status.sessions().ttl().toMillis())
        .put("expired", status.sessions().expired())
        .put("duplicates", status.sessions().duplicates())
        .put("engine", storage.engine())
        .put("diskBytes", storage.diskBytes())
        .put("diskFreeBytes", storage.diskFreeBytes())
        .put("diskLow", storage.diskLow())
        .put("cacheHits", storage.cacheHits())
        .put("cacheMisses", storage.cacheMisses())
        .put("writeStallMillis", storage.writeStalls().toMillis())
        .put("step", step.name())
        .put("stepDoneBytes", step.doneBytes())
        .put("stepTotalBytes", step.totalBytes())
        .put("storeFull", status.storeFull())
        .put("backupRequestAgeMillis", status.backup().requestAge().toMillis())
        .put("backupLagMillis", status.backup().lag().toMillis())
        .put("backupGapAgeMillis", status.backup().gapAge().toMillis())
        .put("rulesDigests", status.rulesDigests())
        .put("release", status.release());
  }

  /**
   * Lists the servers' releases in the order of the table. It names no server, because scripts find
   * a server's row by its name.
   */
  static String releases(List<StatusResponse> responses) {
    return responses.stream()
        .map(StatusResponse::release)
        .collect(Collectors.joining(", ", "releases, by row: ", ""));
  }

  private String release() {
    return status == null ? "unknown" : status.release();
  }

  /** Formats the responses as a table with a header and one row per server. */
  static List<String> table(List<StatusResponse> responses) {
    List<List<String>> rows = new ArrayList<>(List.of(TITLES));
    responses.forEach(response -> rows.add(response.row()));
    int[] widths = new int[TITLES.size()];
    for (List<String> row : rows) {
      // The last cell of a short row is a message, which may be wider than its column.
      int cells = row.size() == TITLES.size() ? row.size() : row.size() - 1;
      for (int i = 0; i < cells; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    return rows.stream().map(row -> line(row, widths)).toList();
  }

  private List<String> row() {
    if (status == null) {
      return List.of(id, endpoint, "unreachable: " + error);
    }
    ServerStatus.Raft raft = status.raft();
    return List.of(
        status.server(),
        endpoint,
        raft.role().name().toLowerCase(Locale.ROOT),
        Long.toString(raft.term()),
        index(raft.commitIndex()),
        index(raft.appliedIndex()),
        index(raft.snapshotIndex()),
        Long.toString(status.data().keys()),
        Long.toString(status.data().bytes()),
        Long.toString(status.sessions().open()),
        Long.toString(status.sessions().duplicates()),
        Long.toString(raft.logBytes()),
        digest(status));
  }

  private static String index(long index) {
    return index < 0 ? "-" : Long.toString(index);
  }

  private static String line(List<String> row, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < row.size(); i++) {
      String padding = " ".repeat(Math.max(0, widths[i] - row.get(i).length()));
      line.append(i == 0 ? "" : "  ");
      line.append(
          LEFT_ALIGNED.contains(TITLES.get(i)) ? row.get(i) + padding : padding + row.get(i));
    }
    return line.toString().stripTrailing();
  }
}
