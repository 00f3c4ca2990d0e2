package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.SignalHook;
import io.ratiskv.cli.data.DataCommand;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code import}. */
@Command(
    name = "import",
    header = "Writes the keys and values of a file to the cluster.",
    description = {
      "Detects the format: the output of 'kv export', 'etcdctl get -w json' or 'consul kv export',"
          + " or CSV or TSV with two columns, key and value.",
      "The whole file is validated before anything is written, and rejected if data would be lost or may be misread. Existing keys are overwritten, so an"
          + " interrupted import can be run again. Keys with a lease, such as held locks, are"
          + " skipped."
    },
    footer = {
      "",
      "Examples:",
      "  kv import all.jsonl",
      "  kv import prices.csv",
      "  kv import --header prices.tsv",
      "  etcdctl get '' --prefix -w json > etcd.json && kv import etcd.json"
    })
public final class ImportCommand extends DataCommand {
  /**
   * Matches the start of a JSON file. A bracket alone is not enough, because a CSV key such as
   * {@code {user}:1} may start with one.
   */
  private static final Pattern JSON_START = Pattern.compile("\\s*(\\{\\s*[\"}]|\\[\\s*[{\\]])");

  /** The suffix of the key that delays a job of a {@code KvWorkQueue}. */
  private static final byte[] DELAY_SUFFIX = "/worker".getBytes(UTF_8);

  @Parameters(paramLabel = "FILE", description = "The file; - for standard input.")
  private Path path = Path.of("-");

  @Option(
      names = "--delimiter",
      paramLabel = "CHAR",
      description =
          "Read CSV with this delimiter, or 'tab'. Default: detect comma, semicolon or tab.")
  private @Nullable String delimiter;

  @Option(
      names = "--header",
      negatable = true,
      description =
          "Whether the first CSV row is a header. Default: only if it is key,value; a doubtful row is rejected.")
  private @Nullable Boolean header;

  @Option(
      names = "--quoting",
      negatable = true,
      description =
          "Whether quotes enclose CSV cells. With --no-quoting they are data. Default: they enclose"
              + " cells, but TSV is rejected if a spreadsheet would not have written them.")
  private @Nullable Boolean quoting;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "The encoding of a file without a byte order mark, such as windows-1252. Default: UTF-8.")
  private @Nullable Charset encoding;

  @Option(
      names = "--force",
      description =
          "Import the file even if data is lost, such as etcd's leases or Consul's flags, or if a"
              + " later row looks like a header.")
  private boolean force;

  @Option(names = "--dry-run", description = "Only validate the file.")
  private boolean dryRun;

  /** The rows of a file, which can be read several times. */
  @FunctionalInterface
  private interface Source {
    void read(Consumer<Row> rows, Warnings warnings) throws IOException;
  }

  /** How many rows a valid file has, and how many of them are {@linkplain #isDelay delays}. */
  private record Contents(long rows, long delays) {}

  @Override
  protected int run(KvClient kv) {
    try {
      if (!isStandardInput() && Files.isRegularFile(path)) {
        importFile(kv, path);
      } else {
        importStream(kv);
      }
      return ExitCode.DONE.number();
    } catch (BadFileException e) {
      throw rejected(name() + ", " + e.getMessage(), e);
    } catch (CharConversionException e) {
      throw rejected(name() + " " + e.getMessage(), e);
    } catch (TemporaryFileException e) {
      throw rejected(String.valueOf(e.getMessage()), e);
    } catch (NoSuchFileException e) {
      throw rejected("no such file: " + e.getFile(), e);
    } catch (IOException | UncheckedIOException e) {
      throw rejected("cannot read " + name() + ": " + e, e);
    }
  }

  private static CommandException rejected(String message, Exception cause) {
    return new CommandException(ExitCode.USAGE, message + ". Nothing was imported", cause);
  }

  private boolean isStandardInput() {
    return path.toString().equals("-");
  }

  private String name() {
    return isStandardInput() ? "standard input" : path.toString();
  }

  /** Imports a pipe. The input is read twice, so it is first copied to a private temporary file. */
  private void importStream(KvClient kv) throws IOException {
    try (InputStream pipe = isStandardInput() ? null : Files.newInputStream(path);
        TemporaryCopy copy = TemporaryCopy.of(pipe == null ? shell.in() : pipe)) {
      importFile(kv, copy.path());
    }
  }

  private void importFile(KvClient kv, Path file) throws IOException {
    Warnings warnings = new Warnings(force);
    Source source = source(ImportFile.of(file, encoding));
    Contents contents = validate(source, warnings);
    if (dryRun) {
      shell.note(name() + " is valid: " + Count.of(contents.rows(), "key"));
    } else {
      write(kv, source, contents);
    }
  }

  private Source source(ImportFile file) throws IOException {
    String name = name().toLowerCase(Locale.ROOT);
    boolean isJson =
        name.matches(".*\\.(json|jsonl|ndjson)") || JSON_START.matcher(file.start()).lookingAt();
    if (delimiter == null && isJson) {
      return (rows, found) -> JsonRows.read(file, rows, found);
    }
    boolean isProperties = name.endsWith(".properties");
    if (delimiter == null && isProperties) {
      throw new BadFileException(1, "the format is not supported. " + PropertiesSyntax.ADVICE);
    }
    char separator =
        delimiter == null
            ? new CsvDelimiter(file, quoting, name.endsWith(".tsv")).detect()
            : parseDelimiter(delimiter);
    CsvRows csv = new CsvRows(file, separator, header, quoting);
    if (!isProperties && separator != '=') {
      return csv::read;
    }
    return (rows, found) ->
        csv.read(rows.andThen(row -> PropertiesSyntax.check(row, found)), found);
  }

  private static char parseDelimiter(String text) {
    if (text.equals("tab") || text.equals("\\t")) {
      return '\t';
    }
    if (text.length() != 1 || "\"\r\n".contains(text)) {
      throw new CommandException(
          ExitCode.USAGE,
          "--delimiter must be 'tab' or one character other than a quote, got '" + text + "'");
    }
    return text.charAt(0);
  }

  private Contents validate(Source source, Warnings warnings) throws IOException {
    Progress progress = new Progress(shell, keys -> "validated " + keys + " keys so far");
    DuplicateKeys duplicates = new DuplicateKeys(warnings);
    AtomicLong delays = new AtomicLong();
    source.read(
        row -> {
          duplicates.check(row);
          delays.addAndGet(isDelay(row) ? 1 : 0);
          progress.add(1);
        },
        warnings);
    warnings.sentences().forEach(sentence -> shell.note("warning: " + sentence));
    if (progress.count() == 0) {
      shell.note("warning: " + name() + " is empty or has no keys");
    }
    return new Contents(progress.count(), delays.get());
  }

  /**
   * Returns whether the row is a work queue's delay key. This depends only on the key, so rows with
   * the same key keep their order.
   */
  private static boolean isDelay(Row row) {
    byte[] key = row.key();
    int start = key.length - DELAY_SUFFIX.length;
    return start > 0 && Arrays.equals(key, start, key.length, DELAY_SUFFIX, 0, DELAY_SUFFIX.length);
  }

  private void write(KvClient kv, Source source, Contents contents) {
    long total = contents.rows();
    Progress progress = new Progress(shell, keys -> "imported " + keys + " of " + total + " keys");
    RowWriter writer = new RowWriter(kv, progress);
    SignalHook hook =
        new SignalHook("kv-import-end", () -> shell.note(stopped(progress, total, "interrupted")));
    try {
      // Write all delay keys first: a queued job without its delay would be delivered immediately.
      if (contents.delays() > 0) {
        writeAll(source, ImportCommand::isDelay, writer);
      }
      writeAll(source, row -> !isDelay(row), writer);
    } catch (KvException e) {
      String reason = CommandException.reason(e);
      throw new CommandException(writer.exitCode(), stopped(progress, total, reason), e);
    } catch (CommandException e) {
      throw new CommandException(e.exitCode(), stopped(progress, total, e.getMessage()), e);
    } catch (BadFileException | IOException | UncheckedIOException e) {
      String reason = name() + " changed after it was validated: " + e.getMessage();
      throw new CommandException(ExitCode.UNKNOWN, stopped(progress, total, reason), e);
    } finally {
      hook.remove();
      if (writer.skipped() > 0) {
        String keys = Count.of(writer.skipped(), "leased key");
        shell.note("warning: skipped " + keys + "; an import never replaces a key with a lease");
      }
    }
    shell.note("imported " + Count.of(progress.count() - writer.skipped(), "key"));
  }

  private void writeAll(Source source, Predicate<Row> isWanted, RowWriter writer)
      throws IOException {
    source.read(
        row -> {
          if (isWanted.test(row)) {
            writer.add(row);
          }
        },
        new Warnings(force));
    writer.flush();
  }

  private static String stopped(Progress progress, long total, @Nullable String reason) {
    return "the import stopped after %d of %d keys and can be run again: %s"
        .formatted(progress.count(), total, reason);
  }
}
