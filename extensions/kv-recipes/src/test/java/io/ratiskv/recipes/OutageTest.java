package io.ratiskv.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Slow
class OutageTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  @Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void recipesAndTheirClientShareOneTimeoutToCloseWhileTheClusterIsDown(@TempDir Path directory)
      throws Exception {
    List<KvLock.Held> locks = new ArrayList<>();
    KvClient kv;
    KvGroup group;
    LeaderElection election;
    try (OneServer server = new OneServer(directory, settings -> settings)) {
      kv = server.client().timeout(Duration.ofSeconds(10)).build();
      for (int i = 0; i < 50; i++) {
        locks.add(new KvLock(kv, "lock" + i, HOUR).acquire());
      }
      group = KvGroup.join(kv, "group", "me", "", HOUR);
      election = LeaderElection.join(kv, "election", "me", HOUR, new LeaderElection.Listener() {});
      await().until(() -> election.isLeader() && !group.members().isEmpty());
    }

    locks.forEach(KvLock.Held::close);
    group.close();
    election.close();
    kv.close();

    assertThat(locks).allMatch(held -> held.lost().isCancelled());
    assertThat(election.isLeader()).isFalse();
  }
}
