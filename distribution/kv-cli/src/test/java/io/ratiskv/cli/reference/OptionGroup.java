package io.ratiskv.cli.reference;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Options that several commands share, and that the reference therefore describes only once. A
 * group consists of the options that one mixin class declares. Other options are described with
 * each command that has them.
 */
enum OptionGroup {
  SERVER("Server settings", true, "ServerOptions"),
  STORAGE("Storage settings", true, "StorageOptions"),
  SECURITY("Server security settings", true, "SecurityOptions"),
  CONNECTION("Connection settings", true, "ConnectionOptions"),
  CLUSTER("Cluster name", true, "ClusterOption"),
  CLIENT("Client settings", true, "ClientOptions"),
  TLS("TLS settings", true, "TlsOptions"),
  FILE("Settings file", true, "FileOption"),
  CONDITIONS("Condition options", false, "WriteCommands$Conditions"),
  RANGE("Range options", false, "DataCommand$Range"),
  MEMBER("Membership options", false, "MemberCommand$Options"),
  NEW_CLUSTER("New cluster options", false, "NewClusterOptions");

  final String title;

  /** Whether the group is on the settings page instead of the commands page. */
  final boolean isSettings;

  private final String mixin;

  OptionGroup(String title, boolean isSettings, String mixin) {
    this.title = title;
    this.isSettings = isSettings;
    this.mixin = mixin;
  }

  static Optional<OptionGroup> of(OptionSpec option) {
    return Arrays.stream(values()).filter(group -> group.contains(option)).findFirst();
  }

  boolean contains(OptionSpec option) {
    return option.userObject() instanceof Field field
        && field.getDeclaringClass().getName().endsWith("." + mixin);
  }

  /** Returns a link from the commands page to this group's section. */
  String link() {
    String text = this == TLS ? title : title.toLowerCase(Locale.ROOT);
    return Markdown.link(text, isSettings ? "settings.md" : "", title);
  }
}
