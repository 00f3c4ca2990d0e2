package io.ratiskv.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the example with a real database. It is in the unnamed package, hence the reflection. */
@Slow
@ExtendWith(KvClusterExtension.class)
class SqlCopyTest {
  private static final String URL = "jdbc:h2:mem:copy";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void aSqlCopyResumesAfterARestartAndReloadsOnlyAfterItHasLostItsPosition(
      TestCluster cluster, KvClient client) throws Exception {
    KvClient kv = client.withTimeout(TIMEOUT);
    try (Connection database = DriverManager.getConnection(URL);
        Statement sql = database.createStatement()) {
      kv.put("articles/a", "1");
      kv.put("articles/b", "1");
      copyUntil(cluster, sql, "articles/a=1", "articles/b=1");

      // Only a reload would remove this row.
      sql.execute("INSERT INTO articles VALUES ('marker', '')");
      kv.put("articles/a", "2");
      kv.delete("articles/b");
      copyUntil(cluster, sql, "articles/a=2", "marker=");

      // As after a restore, the position belongs to another epoch.
      sql.execute("UPDATE articles_position SET token = '1-1'");
      kv.deleteRange(KeyRange.prefix("articles/"));
      kv.put("articles/c", "3");
      copyUntil(cluster, sql, "articles/c=3");
    }
  }

  /** Runs the program until the table has these rows, and then closes its client. */
  private static void copyUntil(TestCluster cluster, Statement sql, String... expected)
      throws Exception {
    try (Connection own = DriverManager.getConnection(URL)) {
      FutureTask<Object> running;
      try (KvClient kv = cluster.client().timeout(TIMEOUT).build()) {
        Class<?> type = Class.forName("SqlCopy");
        Object copy = type.getConstructor(KvClient.class, Connection.class).newInstance(kv, own);
        running = new FutureTask<>(() -> type.getMethod("run").invoke(copy));
        new Thread(running).start();
        await()
            .atMost(TIMEOUT)
            .ignoreExceptionsInstanceOf(SQLException.class)
            .untilAsserted(() -> assertThat(rows(sql)).containsExactly(expected));
      }
      assertThat(running)
          .failsWithin(TIMEOUT)
          .withThrowableThat()
          .withRootCauseInstanceOf(ClientClosedException.class);
    }
  }

  private static List<String> rows(Statement sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (ResultSet row = sql.executeQuery("SELECT id, body FROM articles ORDER BY id")) {
      while (row.next()) {
        rows.add(row.getString(1) + "=" + row.getString(2));
      }
    }
    return rows;
  }
}
