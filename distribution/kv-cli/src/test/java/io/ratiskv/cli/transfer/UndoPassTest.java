package io.ratiskv.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@Slow
@ExtendWith(KvClusterExtension.class)
class UndoPassTest {
  private static String damage(KvClient kv, String key) {
    long before = kv.put(key, "good").version();
    return """
    {"key":"%s","version":%d,"type":"put","value":"bad","previousVersion":%d,\
    "previousValue":"good","epoch":"1"}
    """
        .formatted(key, kv.put(key, "bad").version(), before);
  }

  @Test
  void aWriteBetweenTheReadAndTheCommitOfAnUndoIsNotOverwritten(KvClient kv, @TempDir Path folder)
      throws IOException {
    String lines = damage(kv, "raced") + damage(kv, "calm") + damage(kv, "changed");
    kv.put("changed", "later");
    TextFile file = TextFile.of(Files.writeString(folder.resolve("lines"), lines), null);
    Progress progress = new Progress(Shell.ofProcess(), keys -> "");

    // The pass reports the changed key after it has read the group, and before it commits.
    UndoPass pass = new UndoPass(kv, true, progress, (target, current) -> kv.put("raced", "later"));
    pass.run(UndoPlan.of(file, progress));

    assertThat(kv.get("raced").valueAsString()).isEqualTo("later");
    assertThat(kv.get("calm").valueAsString()).isEqualTo("good");
    assertThat(pass.count(UndoPass.Verdict.CHANGED)).isEqualTo(2);
  }
}
