package io.ratiskv.cli.server;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.service.config.Member;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** The servers of a cluster in the format of the command line. */
public final class Members {
  private Members() {}

  /**
   * Reads {@code id=host:port/host:port,...}: for clients, then for the other servers.
   *
   * @throws CommandException naming the option and the part that is wrong
   */
  public static List<Member> parse(String text, String option) {
    try {
      return Arrays.stream(text.split(",", -1)).map(part -> Member.parse(part.strip())).toList();
    } catch (IllegalArgumentException e) {
      throw new CommandException(ExitCode.USAGE, option + ": " + e.getMessage(), e);
    }
  }

  /** What {@link #parse} reads. */
  public static String format(List<Member> members) {
    return members.stream().map(Member::toString).collect(Collectors.joining(","));
  }

  /** The same member for the client. */
  public static ClusterMembers.Member ofClient(Member member) {
    return new ClusterMembers.Member(
        member.id(), member.client().toString(), member.raft().toString());
  }
}
