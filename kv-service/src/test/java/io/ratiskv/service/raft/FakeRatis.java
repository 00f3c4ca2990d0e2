package io.ratiskv.service.raft;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * One server of Ratis. The test says what the methods of Ratis's objects answer, by their names.
 * Those that return another of its objects need no answer.
 */
public final class FakeRatis {
  /** What a method does. */
  public interface Answer {
    @Nullable Object to(Object argument) throws Exception;
  }

  private final Map<String, Answer> answers = new ConcurrentHashMap<>();

  /** A follower without a leader, and without another member. */
  public FakeRatis(String id) {
    answer(
        "getMemberId", RaftGroupMemberId.valueOf(RaftPeerId.valueOf(id), RaftGroupId.randomId()));
    answer("getId", RaftPeerId.valueOf(id));
    answer("getCurrentRole", RaftPeerRole.FOLLOWER);
    answer("getLeaderId", null);
    answer("getNextIndex", 0L);
    answer("minRpcTimeoutMs", 1000);
    answer("getPreviousPeers", List.of());
    answer(
        "getPeer",
        wanted ->
            members().stream().filter(each -> each.getId().equals(wanted)).findAny().orElse(null));
    members(RaftPeer.newBuilder().setId(id).build());
  }

  @SuppressWarnings("unchecked")
  private List<RaftPeer> members() {
    try {
      return (List<RaftPeer>) answers.get("getCurrentPeers").to("");
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  public FakeRatis members(RaftPeer... members) {
    return answer("getCurrentPeers", List.of(members));
  }

  public FakeRatis answer(String method, Object answer) {
    return answer(method, argument -> answer);
  }

  /** {@code answer} gets the first argument; null: answers null. */
  public FakeRatis answer(String method, @Nullable Answer answer) {
    answers.put(method, answer == null ? argument -> null : answer);
    return this;
  }

  public RatisRaft raft() {
    return new RatisRaft(division());
  }

  RaftServer.Division division() {
    return fake(RaftServer.Division.class);
  }

  private <T> T fake(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this::answer));
  }

  private @Nullable Object answer(Object self, Method method, Object @Nullable [] arguments)
      throws Throwable {
    Answer answer = answers.get(method.getName());
    if (answer != null) {
      return answer.to(arguments == null ? "" : arguments[0]);
    }
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(self, method, arguments);
    }
    if (method.getReturnType().isInterface()) {
      return fake(method.getReturnType());
    }
    throw new AssertionError("no answer to " + method);
  }

  /** How a leader sees a follower. */
  public static ServerRpcProto follower(String id, long silentMillis) {
    return ServerRpcProto.newBuilder()
        .setId(RaftPeerProto.newBuilder().setId(RaftPeerId.valueOf(id).toByteString()))
        .setLastRpcElapsedTimeMs(silentMillis)
        .build();
  }
}
