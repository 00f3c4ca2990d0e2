package io.ratiskv.statemachine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
  @Test
  void theContentOfSeveralCopiesIsProducedOnce(@TempDir Path root) throws IOException {
    List<Path> files = List.of(root.resolve("a"), root.resolve("b"), root.resolve("c"));
    InputStream once = new ByteArrayInputStream(new byte[100_000]);

    DurableFiles.createCopies(
        files,
        out -> {
          once.transferTo(out);
          out.write(1);
        });

    byte[] expected = new byte[100_001];
    expected[100_000] = 1;
    assertThat(files).allSatisfy(file -> assertThat(file).hasBinaryContent(expected));
  }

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
