package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.ratiskv.cli.console.JsonLines;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.server.monitor.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which files {@code kv import} accepts without options. It needs no server. */
class ImportDoubtsTest {
  private static Run validate(String file, String... options) {
    Stream<String> words = Stream.concat(Stream.of("import", "--dry-run", "-"), Stream.of(options));
    return Run.kv(Map.of(), file.getBytes(UTF_8), words.toArray(String[]::new));
  }

  static List<Arguments> doubtfulFiles() {
    return List.of(
        arguments("Name,Value\na,1\n", "--header"),
        arguments("Value,Name\n1,a\n", "--header"),
        arguments("product,unit value\npears,ripe\n", "--header"),
        arguments("product,value\npears,some value\n", "--header"),
        arguments("setting_name,setting_value\nmax_size,1\n", "--header"),
        arguments("Settings for March,\n,\na,1\n", "--header"),
        arguments("Exported,2031-03-01\n\na,x\nb,y\nc,z\n", "--no-header"),
        arguments("Fruit,Price\na,1\nb,2.5\nc,3\n", "--no-header"),
        arguments("Fruit,Colour\napple,red\n", "--header"),
        arguments("zip,city\n10115,Berlin\n20095,Hamburg\n50667,Cologne\n", "--header"),
        arguments("a,1\t# one\nb,2\t# two\n", "--delimiter ,"),
        arguments("a\t\"PAID\"\n", "--no-quoting"),
        arguments("1\t\"PAID\"\n", "--quoting"),
        arguments("a\t\"\"\n", "--no-quoting"),
        arguments("a\t\"\nb\tx\nc\t\"\n", "--quoting"),
        arguments("a\t{\"n\":1}\nb\t\"Doe, Jo\"\n", "--no-quoting"),
        arguments("a\tx, y\nb\t\"Doe, Jo\"\n", "--no-quoting"),
        arguments("\"\t1\nb\t2\n", "--no-quoting"),
        arguments("\"\t1\n\"\t2\n", "--no-quoting"),
        arguments("a\t\"Hi, you\" he said\n", "--no-quoting"),
        arguments("a,12\0\n", "--encoding UTF-8"),
        arguments("a,12\0\nb,22\n", "--encoding UTF-8"),
        arguments("a,1\nb,\0\n", "--encoding UTF-8"));
  }

  @ParameterizedTest(name = "{index}: {1}")
  @MethodSource("doubtfulFiles")
  void aDoubtfulFileIsRejectedWithTheOptionThatDecides(String file, String option) {
    String[] words = option.split(" ", -1);
    Run run = validate(file);
    assertThat(run.exitCode()).as(run.err()).isEqualTo(2);
    assertThat(run.err()).contains(option.startsWith("--encoding") ? option : words[0]);
    assertThat(validate(file, words).err()).contains("is valid");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "app/mode,fast\napp/port,80\napp/retries,3\napp/size,5\n",
        "app.note,\napp.port,80\n",
        "DB_PASSWORD,\nDB_HOST,localhost\n",
        "app/a,some value\napp/b,other value\n",
        "a,first value\nb,second value\n",
        "max_value,10\nhost,localhost\n",
        "anna,\nben,\n",
        "apples,3\n\npears,4.5\nplums,ripe\nfigs,dry\n",
        "Berlin,Germany\nParis,France\n",
        "key,value\nvalue,Wert\nname,Name\n",
        "a\t\"say \"\"hi\"\"\"\r\nb\t\"one\ntwo\"\r\nc\t\"Doe, Jo\"\r\nd\tplain\r\n",
        "\"a\"\t\"x\"\n\"b\"\t2\n\"c\"\tTRUE\n",
        "a\t{\"n\":1,\"m\":2}\nb\t3.5\" disk\n",
        "a,\"x\"\nb,y\n"
      })
  void anOrdinaryFileNeedsNoOption(String file) {
    assertThat(validate(file).err()).startsWith("standard input is valid");
  }

  @Test
  void theNameOfATsvFileDecidesBetweenItsTabsAndCommas(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("ages.tsv"), "Doe, Jo\t30\nRoe, Al\t40\n");
    assertThat(Run.kv("import", "--dry-run", file.toString()).err()).contains("valid: 2 keys");
  }

  @Test
  void aPropertiesFileIsNeverImportedWithItsEscapesOrComments(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("a.properties"), "hosts=a,b\n");
    assertThat(
            List.of(
                Run.kv("import", "--dry-run", file.toString()),
                validate("url=http\\://a\n"),
                validate("url=http\\://a\n", "--delimiter", "="),
                validate("#a=1\n", "--delimiter", "=")))
        .allSatisfy(run ->
            assertThat(run.err()).contains("error: ", "convert it").doesNotContain("--delimiter"));
    assertThat(validate("a=1\n", "--delimiter", "=").exitCode()).isZero();
  }

  @Test
  void anExportThatIsKilledAfterAnyWriteCannotBeImported() {
    List<String> states = new ArrayList<>();
    ByteArrayOutputStream pipe =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            states.add(toString(UTF_8));
          }
        };
    Shell shell =
        new Shell(
            InputStream.nullInputStream(),
            new Shell.Output(pipe),
            System.err,
            Map.of(),
            false,
            false,
            "kv");
    StringBuilder plain = new StringBuilder();
    try (JsonLines lines = new JsonLines(shell)) {
      for (int length : new int[] {1, 3_000, 0, 3_000, 20_000, 5_000, 1}) {
        Json line = new Json().put("key", "k" + plain.length()).put("value", "}".repeat(length));
        lines.add(line);
        plain.append(line).append('\n');
      }
      lines.finish();
    }

    assertThat(states.remove(states.size() - 1)).isEqualTo(plain.toString());
    assertThat(validate(plain.toString()).err()).contains("valid: 7 keys");
    assertThat(states)
        .hasSizeGreaterThan(4)
        .allSatisfy(state -> assertThat(validate(state).err()).contains("its export has failed"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "export --backup no-such-backup",
        "export --before 2",
        "export --tls-ca no-such-file",
        "scan --json --tls-ca no-such-file"
      })
  void anExportThatFailsBeforeItsFirstKeyCannotBeImported(String command) {
    Run export = Run.kv(command.split(" ", -1));
    assertThat(export.exitCode()).isNotZero();
    assertThat(validate(export.out()).err()).contains("its export has failed");
  }
}
