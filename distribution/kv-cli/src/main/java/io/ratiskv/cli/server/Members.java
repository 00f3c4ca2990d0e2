package io.ratiskv.cli.server;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.server.config.Member;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Parses and formats member lists in the command-line syntax. */
public final class Members {
  private Members() {}

  /**
   * Parses {@code id=host:port/host:port,...}, with the client address before the peer address.
   *
   * @throws CommandException naming the option and the invalid part
   */
  public static List<Member> parse(String text, String option) {
    try {
      return Arrays.stream(text.split(",", -1)).map(part -> Member.parse(part.strip())).toList();
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, option + ": " + e.getMessage(), e);
    }
  }

  /** Formats members in the syntax that {@link #parse} accepts. */
  public static String format(List<Member> members) {
    return members.stream().map(Member::toString).collect(Collectors.joining(","));
  }

  /** Converts a member to the client API's type. */
  public static ClusterMembers.Member ofClient(Member member) {
    return new ClusterMembers.Member(
        member.id(), member.client().toString(), member.raft().toString());
  }
}
