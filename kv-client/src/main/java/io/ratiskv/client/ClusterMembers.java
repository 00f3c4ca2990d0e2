package io.ratiskv.client;

import java.util.List;

/**
 * The membership of a cluster.
 *
 * @param members the voting members, sorted by ID
 * @param retired the IDs of removed members, which cannot be reused
 */
public record ClusterMembers(List<Member> members, List<String> retired) {
  /**
   * A cluster member.
   *
   * @param id the server's ID
   * @param endpoint the client address, as {@code host:port}
   * @param raftEndpoint the peer address, as {@code host:port}
   */
  public record Member(String id, String endpoint, String raftEndpoint) {}

  public ClusterMembers {
    members = List.copyOf(members);
    retired = List.copyOf(retired);
  }
}
