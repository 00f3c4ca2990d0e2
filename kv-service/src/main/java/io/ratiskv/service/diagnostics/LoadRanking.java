package io.ratiskv.service.diagnostics;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.LoadReport;
import io.ratiskv.protocol.v1.LoadReport.Counts;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Orders the rows of a load report by their share of the keys or of the bytes, whichever is larger.
 * With a fixed weight for a byte, many rows of one kind could hide the cause of most of the other.
 */
final class LoadRanking {
  /** The number of rankings that share a reply. */
  private static final int RANKINGS = 3;

  /**
   * The assumed size of a counted key. Without it, the smallest read would have all the bytes
   * beside the largest count.
   */
  private static final int COUNTED_KEY_BYTES = 16;

  private final int limit;
  private final Comparator<Counts> busiestFirst;

  LoadRanking(Counts total, int limit) {
    double keys = (double) Math.max(1, keys(total));
    double bytes =
        (double) Math.max(1, total.getBytes() + COUNTED_KEY_BYTES * total.getCountedKeys());
    this.limit = limit;
    this.busiestFirst =
        Comparator.<Counts>comparingDouble(
                row -> Math.max(keys(row) / keys, row.getBytes() / bytes))
            .thenComparingLong(Counts::getBytes)
            .reversed();
  }

  private static long keys(Counts counts) {
    return counts.getReads()
        + counts.getWrites()
        + counts.getFailedConditions()
        + counts.getCountedKeys();
  }

  LoadReport.Ranking ofClients(Map<Client, Tally> tallies, boolean grouped) {
    List<Client> clients =
        tallies.entrySet().stream()
            .map(each -> Map.entry(each.getKey(), each.getValue().times(1)))
            .sorted(Map.Entry.comparingByValue(busiestFirst))
            .map(Map.Entry::getKey)
            .toList();
    TopRows<LoadReport.Row> rows = newRows();
    for (EqualClients equal : EqualClients.rows(clients, grouped)) {
      Tally sum = new Tally();
      equal.members().forEach(member -> sum.add(requireNonNull(tallies.get(member))));
      rows.add(
          LoadReport.Row.newBuilder()
              .setClient(equal.info())
              .setGroup(equal.summary())
              .setCounts(sum.times(1))
              .build());
    }
    return LoadReport.Ranking.newBuilder().addAllRows(rows.list()).setTotal(rows.total()).build();
  }

  /** Ranks the keys or the prefixes of a sample. */
  LoadReport.Ranking ofKeys(KeySample from, Map<ByteString, Tally> tallies) {
    TopRows<LoadReport.Row> rows = newRows();
    tallies.forEach((key, tally) -> {
      if (!from.isNoise(tally)) {
        rows.add(
            LoadReport.Row.newBuilder().setKey(key).setCounts(tally.times(from.scale())).build());
      }
    });
    return LoadReport.Ranking.newBuilder().addAllRows(rows.list()).setTotal(tallies.size()).build();
  }

  private TopRows<LoadReport.Row> newRows() {
    return new TopRows<>(
        limit,
        RANKINGS,
        Comparator.comparing(LoadReport.Row::getCounts, busiestFirst)
            .thenComparing(LoadReport.Row::getKey, ByteString.unsignedLexicographicalComparator()));
  }
}
