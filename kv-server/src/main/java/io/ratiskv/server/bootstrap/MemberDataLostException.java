package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.storage.DataDirectoryException;

/**
 * Thrown when a server without data is started under the id of a member. It must not run: it could
 * vote twice in one term, or help elect a leader that lacks entries it acknowledged. It can rejoin
 * under a new id.
 */
public final class MemberDataLostException extends DataDirectoryException {
  private static final long serialVersionUID = 1L;

  MemberDataLostException(String message) {
    super(message, true);
  }

  /** Throws if the member with this configured id was removed, rather than replaced by a rejoin. */
  static void throwIfRemoved(String id, MemberList list) throws MemberDataLostException {
    if (list.getRetiredList().contains(id)
        && list.getMembersList().stream().noneMatch(m -> MemberNames.mayBeOf(m.getServer(), id))) {
      throw retired(id);
    }
  }

  static MemberDataLostException retired(String id) {
    return new MemberDataLostException(
        id
            + " was a member of the cluster before and has been removed. Its id is retired and"
            + " cannot be reused: join under another id, with an empty data directory");
  }
}
