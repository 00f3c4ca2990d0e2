package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The load and the damage under which the procedures of the operations manual are tested, and the
 * checks of their results. The pages contain only the remedies.
 */
final class Incidents {
  /**
   * Commands that run between those of the pages, in the same shell.
   *
   * @param before a heading or a phrase that occurs once in the pages, outside their code blocks
   * @param commands commands and their output, in the form of {@link Manual}
   */
  private record Step(String before, String commands) {}

  private static final List<Step> STEPS =
      List.of(
          // A client writes through all planned procedures. ManualShell stops it after a failure.
          new Step(
              "Finally, start a [continuous backup]",
              """
              $ (i=0; until [ -e enough ]; do i=$((i + 1)); echo $i; sleep 0.25; done) |
              >   kv append load --lines --tls-cert certificates/client-billing.crt \\
              >   --tls-key certificates/client-billing.key > load.txt 2>&1 &
              $ load=$!
              """),
          new Step("### Erasing deleted data", "$ kv put users/4711/name anna\n"),
          new Step(
              "### Recovering a server that lost its data",
              """
              $ stop n2; rm -r n2/data; start n2
              $ wait $(cat n2/pid) || echo "exit code $?"
              exit code 7
              $ tail -n 3 n2/log | grep -q 'kv rejoin' && echo named || tail n2/log
              named
              """),
          new Step(
              "## Backups",
              """
              $ touch enough; wait $load; echo "exit code $?"; cat load.txt
              exit code 0
              ...
              $ kv get load | awk 'NF && $1 != NR { n++ } END { print n + 0, "wrong", (NR > 9) }'
              0 wrong 1
              """),
          new Step(
              "## Undoing a bad deploy",
              """
              $ kv certificate --folder next client cleaner
              $ kv txn put users/17 anna put users/by-name/anna 17 put orders/17/1 tea \\
              >   put prices/tea 4 put prices/coffee 5
              $ deployed=$(date -u +%Y-%m-%dT%H:%M:%SZ)
              $ billing=(--tls-cert next/client-billing.crt --tls-key next/client-billing.key)
              $ cleaner=(--tls-cert next/client-cleaner.crt --tls-key next/client-cleaner.key)
              $ kv txn "${billing[@]}" delete users/17 delete users/by-name/anna
              $ kv txn "${billing[@]}" put prices/tea 0 put prices/coffee 0
              $ kv delete "${cleaner[@]}" orders/17/1
              $ kv txn put users/18 ben put users/by-name/ben 18 put prices/coffee 6
              $ until kv export users/18 --backup backups | grep -q ben; do sleep 0.5; done
              """),
          new Step(
              "## Restoring one prefix",
              """
              $ kv delete --prefix greet
              1 key deleted
              """),
          new Step(
              "## Restoring a backup",
              """
              $ kv put last-words goodbye
              $ until kv export last-words --backup backups | grep -q goodbye; do sleep 0.5; done
              $ for n in n1 n2 n4; do kill -9 $(cat $n/pid); wait $(cat $n/pid); rm -r $n/data; done
              """),
          new Step(
              "## Quorum loss",
              """
              $ kv get last-words
              goodbye
              $ kv put after-restore kept
              $ until kv get after-restore --stale --endpoints 127.0.0.1:7001; do sleep 0.5; done
              $ kill -9 $(cat n2/pid n3/pid); wait $(cat n2/pid n3/pid); rm -r n2/data n3/data
              $ kv status || echo "exit code $?"
              ...
              exit code 6
              """),
          new Step(
              "## Saving a damaged last copy",
              """
              $ kv get after-restore
              kept
              $ for file in survivor-n1/raft/*/current/log_inprogress_*; do echo damage >> $file; done
              """),
          // The cluster starts again without its volumes, and then only n1 gets its volume back.
          new Step(
              "## Two clusters at the same addresses",
              """
              $ for n in n1 n2 n3; do stop $n; mv $n/data $n/data.moved; done
              $ start n1; start n2; start n3; kv status --wait 1m
              $ kv put orders/1 paid; kv put orders/2 open
              $ for n in n1 n2 n3; do stop $n; done
              $ for n in n1 n2 n3; do mv $n/data $n/volume; start $n; done; kv status --wait 1m
              $ stop n1; mv n1/data n1/accidental; mv n1/volume n1/data; start n1
              $ wait $(cat n1/pid) || echo "exit code $?"
              exit code 26
              """),
          new Step(
              "**If the running cluster is right**",
              """
              $ stop n3; rm -r n3/data; mv n3/accidental n3/data; start n3
              $ wait $(cat n3/pid) || echo "exit code $?"
              exit code 26
              """));

  private Incidents() {}

  /** Returns the text of the pages with the procedures, in the order in which they run. */
  static String pages() throws IOException {
    return Files.readString(Path.of("../../docs/operations.md"))
        + Files.readString(Path.of("../../docs/disaster-recovery.md"));
  }

  /** Returns the commands of the pages with the incidents, and fails if one has lost its place. */
  static Manual addTo(String pages) {
    String text = pages;
    for (Step step : STEPS) {
      assertThat(pages.split(Pattern.quote(step.before()), -1).length - 1)
          .as("occurrences of '%s' in the pages", step.before())
          .isOne();
      text =
          text.replace(step.before(), "\n```console\n" + step.commands() + "```\n" + step.before());
    }
    return Manual.read(text);
  }
}
