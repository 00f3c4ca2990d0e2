package io.ratiskv.cli.server;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.SizeConverter;
import io.ratiskv.statemachine.StorageConfig;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that choose a server's storage engine. */
@Setting
public final class StorageOptions {
  @Option(
      names = "--engine",
      paramLabel = "ENGINE",
      defaultValue = "memory",
      description =
          "Storage engine: memory keeps all data on the heap; rocksdb keeps it on disk, so that"
              + " --max-data can exceed the heap. A server converts its data directory when the"
              + " engine changes. Default: ${DEFAULT-VALUE}.")
  String engine = StorageConfig.DEFAULT.engine().toString();

  @Option(
      names = "--disk-cache",
      paramLabel = "SIZE",
      defaultValue = "256MiB",
      converter = SizeConverter.class,
      description =
          "Size of the rocksdb engine's cache in each server, outside the heap; at least 1MiB."
              + " Default: ${DEFAULT-VALUE}.")
  long diskCache = StorageConfig.DEFAULT.diskCacheBytes();

  /**
   * Returns the configuration that these options define.
   *
   * @throws CommandException if an option is invalid
   */
  public StorageConfig config() {
    try {
      return new StorageConfig(StorageConfig.Engine.parse(engine), diskCache);
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
    }
  }

  /** Adds the options that differ from their defaults to a command line. */
  static void addWords(List<String> words, StorageConfig config) {
    ServerOptions.add(words, "--engine", config.engine(), StorageConfig.DEFAULT.engine());
    ServerOptions.add(
        words, "--disk-cache", config.diskCacheBytes(), StorageConfig.DEFAULT.diskCacheBytes());
  }
}
