package io.ratiskv.embedded;

/**
 * A member stopped or could not start, although it was not closed. Its client continues to work
 * with the other members.
 *
 * @param member the member's id
 * @param message what happened, and often the remedy
 * @param cause the underlying exception
 * @param isFinal whether the member stays stopped, for example after its removal from the cluster.
 *     Otherwise it restarts automatically, and needs help only if the cause persists, such as a
 *     full disk
 */
public record MemberFailure(String member, String message, Throwable cause, boolean isFinal) {
  @Override
  public String toString() {
    return "member "
        + member
        + (isFinal ? " stopped permanently: " : " stopped and will restart: ")
        + message;
  }
}
