package io.ratiskv.cli.config;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option of all commands with {@link Setting}s: the file, which {@link Settings} reads. */
public final class FileOption {
  @Setting
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Read settings from this file: one 'name = value' per line, without the leading"
              + " hyphens. Default: $KV_CONFIG. See 'kv help config'.")
  @Nullable String file;
}
