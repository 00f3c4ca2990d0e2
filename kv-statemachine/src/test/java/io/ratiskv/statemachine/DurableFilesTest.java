package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
  @Test
  void deletingATreeRemovesSymbolicLinksButNotTheirTargets(@TempDir Path root) throws IOException {
    Path outside = Files.createDirectory(root.resolve("outside"));
    Path kept = Files.writeString(outside.resolve("kept"), "data");
    Path tree = root.resolve("tree");
    DurableFiles.createDirectory(tree.resolve("inner"));
    Files.createSymbolicLink(tree.resolve("inner").resolve("folder"), outside);
    Files.createSymbolicLink(tree.resolve("file"), kept);

    DurableFiles.deleteTree(tree);
    // Deleting a missing tree is not an error.
    DurableFiles.deleteTree(tree);

    assertThat(tree).doesNotExist();
    assertThat(kept).hasContent("data");
  }
}
