package io.ratiskv.client;

import static io.ratiskv.client.WatchTest.RANGE;
import static io.ratiskv.client.WatchTest.refusal;
import static io.ratiskv.client.WatchTest.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ScriptedTransport.ServerEnd;
import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.testing.Slow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what a listener learns when its watch cannot continue. */
@Timeout(120)
class WatchEndTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final KvClient client = Harness.scripted(transport).build();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aProgramCanTellALostPositionFromOtherRefusals() {
    RefusedException lost = (RefusedException) endAfter(Code.CHANGES_FORGOTTEN);
    RefusedException other = (RefusedException) endAfter(Code.FEATURE_LEVEL_TOO_LOW);

    assertThat(lost.isPositionLost()).isTrue();
    assertThat(lost.code()).isEqualTo(RefusedException.Code.OTHER);
    assertThat(other.isPositionLost()).isFalse();
  }

  private KvException endAfter(Code code) {
    End end = new End();
    client.watchChanges(RANGE, "7-6", end);
    transport.acceptWatch().reply(refusal(code));
    return Harness.result(end.why);
  }

  @Test
  void aWatchSurvivesABriefShortageOfMemoryButEndsIfItsStateFailsTwice() {
    End end = new End();
    client.watch(RANGE, end);
    runOutOfMemory(transport.acceptWatch());
    ServerEnd<WatchRequest, WatchReply> server = transport.acceptWatch();
    server.reply(state(5, "a1"));
    runOutOfMemory(server);

    runOutOfMemory(transport.acceptWatch());

    assertThat(Harness.result(end.why)).isInstanceOf(LimitExceededException.class);
  }

  private static void runOutOfMemory(ServerEnd<WatchRequest, WatchReply> server) {
    server.reply(state(0, "a1"));
    server.disconnect(new Failure(Failure.Kind.UNAVAILABLE, "CANCELLED", new OutOfMemoryError()));
  }

  @Slow
  @Test
  void aStateThatExceedsTheHeapEndsItsWatchAndSparesTheApplication() throws Exception {
    assertThat(SmallProgram.run(EndlessState.class, "-Xmx48m", "-XX:+ExitOnOutOfMemoryError"))
        .contains("LimitExceededException", "does not fit into the heap", "raise -Xmx");
  }

  /** Sends a watch a state without an end, twice, and prints why the watch has ended. */
  static final class EndlessState {
    private EndlessState() {}

    public static void main(String[] arguments) {
      ScriptedTransport transport = new ScriptedTransport();
      try (KvClient client = Harness.scripted(transport).build()) {
        End end = new End();
        client.watch(RANGE, end);
        for (int i = 0; i < 2; i++) {
          ServerEnd<WatchRequest, WatchReply> server = transport.acceptWatch();
          while (!server.isCancelled()) {
            WatchReply.Builder part = state(0, "a1").toBuilder();
            part.getStateBuilder(0).setValue(ByteString.copyFrom(new byte[200_000]));
            server.reply(part.build());
          }
        }
        System.out.println(Harness.result(end.why).toString());
      }
    }
  }

  @Slow
  @Test
  void aStateThatFitsArrivesAlthoughTheCollectorClearsSoftReferences() throws Exception {
    assertThat(
            SmallProgram.run(
                StateBetweenCollections.class,
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:SoftRefLRUPolicyMSPerMB=0"))
        .contains("the mirror has a1 and a2");
  }

  /** Sends a mirror a state of a sixteenth of the heap, and collects garbage before its end. */
  static final class StateBetweenCollections {
    private StateBetweenCollections() {}

    public static void main(String[] arguments) {
      ScriptedTransport transport = new ScriptedTransport();
      try (KvClient client = Harness.scripted(transport).build()) {
        CompletableFuture<Mirror> opening =
            CompletableFuture.supplyAsync(() -> client.mirror(RANGE));
        ServerEnd<WatchRequest, WatchReply> server = transport.acceptWatch();
        WatchReply.Builder part = state(0, "a1").toBuilder();
        part.getStateBuilder(0).setValue(ByteString.copyFrom(new byte[4 << 20]));
        server.reply(part.build());
        for (int i = 0; i < 3; i++) {
          System.gc();
        }
        server.reply(state(5, "a2"));
        List<Entry> entries = Harness.result(opening).entries();
        System.out.printf(
            "the mirror has %s and %s%n",
            entries.get(0).keyAsString(), entries.get(1).keyAsString());
      }
    }
  }

  private static final class End implements WatchListener {
    final CompletableFuture<KvException> why = new CompletableFuture<>();

    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> changes) {}

    @Override
    public void ended(KvException cause) {
      why.complete(cause);
    }
  }
}
