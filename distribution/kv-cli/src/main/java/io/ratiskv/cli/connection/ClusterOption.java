package io.ratiskv.cli.connection;

import io.ratiskv.cli.config.Setting;
import picocli.CommandLine.Option;

/**
 * The option of the commands that use the data or change the members. Those that only observe a
 * cluster lack it, so they also work with settings from before a restore under a new name.
 */
public final class ClusterOption {
  @Setting
  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      defaultValue = "",
      description = "Connect only to the cluster with this name. Default: any name.")
  private String name = "";

  /** Returns the name that the cluster must have; empty for any. */
  public String name() {
    return name;
  }
}
