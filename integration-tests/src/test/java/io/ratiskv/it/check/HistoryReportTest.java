package io.ratiskv.it.check;

import static io.ratiskv.it.check.HistoryReplayTest.replay;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.it.check.Operation.Kind;
import io.ratiskv.it.check.Operation.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HistoryReportTest {
  private final List<Operation> history = new ArrayList<>();

  /** Adds an operation that starts after all others have returned. */
  private void add(Kind kind, String key, String input, Output output) {
    int n = history.size();
    history.add(new Operation(n, 0, kind, key, input, 2L * n, 2L * n + 1, Status.OK, output));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUT", "APPEND"})
  void aStaleReadIsReplayedFromALogThatPrintsItTwiceWithTimestamps(Kind write) {
    String token = Token.of(0, 1);
    add(Kind.PUT, "innocent", "v", Output.put(1));
    add(write, "k", token, write == Kind.PUT ? Output.put(2) : Output.appended(2, token.length()));
    add(Kind.GET, "k", "", Output.read(false, "", Output.UNSAID));
    add(Kind.GET, "k", "", Output.read(true, token, 2));

    HistoryReport report =
        HistoryReport.of(history, key -> write == Kind.APPEND && key.equals("k"));

    String log = report.evidence().repeat(2).replace("\n", "\n12:00:00 ");
    assertThat(log).doesNotContain("innocent");
    assertThat(replay(log)).isNotEmpty().isEqualTo(report.problems());
  }

  @Test
  void aWrongOrderOfVersionsIsReplayedWithBothKeys() {
    add(Kind.PUT, "a", "v", Output.put(2));
    add(Kind.PUT, "b", "v", Output.put(1));

    HistoryReport report = HistoryReport.of(history, key -> false);

    assertThat(replay(report.evidence())).hasSize(1).isEqualTo(report.problems());
  }

  @Test
  void anUndecidedKeyIsAProblemAndItsOperationsArePrinted() {
    add(Kind.PUT, "k", "v", Output.put(1));

    HistoryReport report = HistoryReport.of(history, key -> false, all -> Verdict.unknown("long"));

    assertThat(report.problems()).containsExactly("UNKNOWN: long");
    assertThat(HistoryFile.extract(report.evidence())).isEqualTo(history);
  }

  @Test
  void aLogWithoutOperationsDoesNotPassAReplay() {
    assertThatThrownBy(() -> replay("BUILD FAILURE")).hasMessageContaining("operations");
  }
}
