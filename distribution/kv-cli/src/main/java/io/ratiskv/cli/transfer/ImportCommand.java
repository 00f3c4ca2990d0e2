package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.data.DataCommand;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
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
      "The whole file is validated before anything is written. Existing keys are overwritten, so an"
          + " interrupted import can be run again."
    },
    footer = {
      "",
      "Examples:",
      "  kv import all.jsonl",
      "  kv import prices.csv",
      "  etcdctl get '' --prefix -w json | kv import -"
    })
public final class ImportCommand extends DataCommand {
  /** A CSV key may also start with a bracket, as in {@code {user}:1}. */
  private static final Pattern JSON_START = Pattern.compile("\\s*(\\{\\s*[\"}]|\\[\\s*[{\\]])");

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
      description = "Whether the first CSV row is a header. Default: only if it is key,value.")
  private @Nullable Boolean header;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description = "The file's encoding, such as windows-1252. Default: UTF-8 or UTF-16.")
  private @Nullable Charset encoding;

  @Option(names = "--dry-run", description = "Only validate the file.")
  private boolean dryRun;

  /** The rows of a file, which can be read several times. */
  @FunctionalInterface
  private interface Source {
    void read(Consumer<Row> rows) throws IOException;
  }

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

  /** A pipe can be read only once, so it is copied to a file that only this user can read. */
  private void importStream(KvClient kv) throws IOException {
    Path copy = Files.createTempFile("kv-import-", ".tmp");
    copy.toFile().deleteOnExit();
    try {
      try (OutputStream out = Files.newOutputStream(copy);
          InputStream pipe = isStandardInput() ? null : Files.newInputStream(path)) {
        (pipe == null ? shell.in() : pipe).transferTo(out);
      }
      importFile(kv, copy);
    } finally {
      Files.deleteIfExists(copy);
    }
  }

  private void importFile(KvClient kv, Path file) throws IOException {
    Source source = source(TextFile.of(file, encoding));
    long total = validate(source);
    if (dryRun) {
      shell.note(name() + " is valid: " + Count.of(total, "key"));
    } else {
      write(kv, source, total);
    }
  }

  private Source source(TextFile file) throws IOException {
    String name = name().toLowerCase(Locale.ROOT);
    boolean isJson =
        name.matches(".*\\.(json|jsonl|ndjson)") || JSON_START.matcher(file.start()).lookingAt();
    if (delimiter == null && isJson) {
      return rows -> JsonRows.read(file, rows);
    }
    char separator = delimiter == null ? CsvRows.detectDelimiter(file) : parseDelimiter(delimiter);
    return new CsvRows(file, separator, header)::read;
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

  /** Returns the number of rows. */
  private long validate(Source source) throws IOException {
    Progress progress = new Progress(shell, keys -> "validated " + keys + " keys so far");
    Map<Row.Warning, Long> warnings = new EnumMap<>(Row.Warning.class);
    source.read(
        row -> {
          warnings.merge(row.warning(), 1L, Long::sum);
          progress.add(1);
        });
    warn(warnings.get(Row.Warning.ETCD_LEASE), "had an etcd lease and will not expire here");
    warn(warnings.get(Row.Warning.CONSUL_FLAGS), "had Consul flags, which are not imported");
    warn(
        warnings.get(Row.Warning.SURROUNDING_SPACE),
        "had a space around the key or before the value, which is kept");
    return progress.count();
  }

  private void warn(@Nullable Long keys, String text) {
    if (keys != null) {
      shell.note("warning: " + Count.of(keys, "key") + " " + text);
    }
  }

  private void write(KvClient kv, Source source, long total) {
    Progress progress = new Progress(shell, keys -> "imported " + keys + " of " + total + " keys");
    RowWriter writer = new RowWriter(kv.async(), progress);
    try {
      source.read(writer::add);
      writer.finish();
    } catch (KvException e) {
      boolean wroteNothing =
          e.outcome() == Outcome.NOT_APPLIED && progress.count() == 0 && writer.awaitNoneApplied();
      ExitCode code = wroteNothing ? ExitCode.NOT_APPLIED : ExitCode.UNKNOWN;
      throw stopped(code, CommandException.reason(e), progress.count(), total, e);
    } catch (BadFileException | IOException | UncheckedIOException e) {
      String reason = name() + " changed after it was validated: " + e.getMessage();
      throw stopped(ExitCode.UNKNOWN, reason, progress.count(), total, e);
    }
    shell.note("imported " + Count.of(progress.count(), "key"));
  }

  private static CommandException stopped(
      ExitCode code, String reason, long done, long total, Exception cause) {
    return new CommandException(
        code,
        "the import stopped after %d of %d keys and can be run again: %s"
            .formatted(done, total, reason),
        cause);
  }
}
