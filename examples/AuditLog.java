import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.stream.Stream;

/**
 * An audit log: a change and its record are written atomically.
 *
 * <p>Each record has its own key, such as {@code audit/2026-12-24/0000000017}, because appends to
 * one key would reach the 1 MiB value limit.
 */
public class AuditLog {
  private static final Expiry A_YEAR = Expiry.after(Duration.ofDays(365));

  public static void main(String[] endpoints) {
    try (KvClient kv = KvClient.builder().endpoints(endpoints).build()) {
      change(kv, "anna", "opens the account", new Transaction().put("accounts/7", "100"));
      change(kv, "ben", "pays 30", new Transaction().increment("accounts/7", -30));
      Transaction late = new Transaction().when("accounts/7", If.value("100")).delete("accounts/7");
      change(kv, "carla", "closes the account", late);

      // List the newest records first. The prefix "audit/2026-12" would list one month.
      Scan latest = Scan.of(KeyRange.prefix("audit/")).descending().limit(2);
      try (Stream<Entry> records = kv.scan(latest)) {
        records.forEach(record -> System.out.println(record.valueAsString()));
      }
    }
  }

  /** Makes a change, and records who made it. */
  private static void change(KvClient kv, String who, String what, Transaction change) {
    // Keys sort as text, so pad the number. If the change fails, its number stays unused.
    long number = kv.increment("last-audit", 1);
    String key = String.format("audit/%s/%010d", LocalDate.now(ZoneOffset.UTC), number);
    change.put(key, who + " " + what, A_YEAR);
    if (!kv.commit(change).applied()) {
      System.out.println("not done: " + who + " " + what);
    }
  }
}
