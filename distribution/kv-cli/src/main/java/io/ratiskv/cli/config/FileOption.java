package io.ratiskv.cli.config;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --config} option of every command that has a {@link Setting}. {@link Settings} reads
 * the file.
 */
public final class FileOption {
  @Setting
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Read settings from this file: one 'name = value' per line, without the leading hyphens"
              + " (see 'kv help config'). Default: $KV_CONFIG, or no file.")
  @Nullable String file;
}
