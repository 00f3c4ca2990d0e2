package io.ratiskv.it.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.check.Operation.Kind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Rechecks the output or the history file of one failed run: {@code -Dhistory=FILE}. */
@EnabledIfSystemProperty(named = "history", matches = ".+")
class HistoryReplayTest {
  @Test
  void aSavedHistoryPassesAllChecks() throws IOException {
    // The operations are ASCII, but the text around them can have any bytes.
    String output =
        Files.readString(Path.of(System.getProperty("history")), StandardCharsets.ISO_8859_1);

    assertThat(replay(output)).isEmpty();
  }

  /** Returns the problems of the operations in a text. */
  static List<String> replay(String output) {
    List<Operation> history = HistoryFile.extract(output);
    assertThat(history).as("the operations in the file").isNotEmpty();
    Map<String, Boolean> isAppendOnly = new HashMap<>();
    for (Operation operation : history) {
      if (operation.kind() != Kind.GET) {
        boolean appendsToken = operation.kind() == Kind.APPEND && Token.isToken(operation.input());
        isAppendOnly.merge(operation.key(), appendsToken, Boolean::logicalAnd);
      }
    }
    return HistoryReport.of(history, key -> isAppendOnly.getOrDefault(key, false)).problems();
  }
}
