package io.ratiskv.client;

import static org.apache.ratis.thirdparty.com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ScriptedTransport.ServerEnd;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the listeners and iterators of a map against a scripted server. */
@Timeout(30)
class MapStreamsTest {
  private final ScriptedTransport transport = new ScriptedTransport();

  @AutoClose
  private final KvClient kv = Harness.scripted(transport).callbackExecutor(Runnable::run).build();

  private final KvMap<Long, Long> map = KvMap.of(kv, "m/", Codec.longs(), Codec.longs());
  private final List<String> events = new CopyOnWriteArrayList<>();
  private ServerEnd<WatchRequest, WatchReply> server;
  private long version = 1;

  @BeforeEach
  void lead() {
    transport.lead(kv);
  }

  private void watch(String... keysAndValues) {
    map.watch(
        new MapListener<>() {
          @Override
          public void state(Map<Long, Long> entries) {
            events.add(entries.toString());
          }

          @Override
          public void changed(Long key, Long previous, Long current) {
            events.add(key + ": " + previous + " -> " + current);
          }

          @Override
          public void undecodable(DecodingException failure) {
            events.add("undecodable " + failure.key());
          }
        });
    server = transport.acceptWatch();
    WatchReply.Builder state = WatchTest.state(version).toBuilder();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      state
          .addStateBuilder()
          .setKey(copyFromUtf8("m/" + keysAndValues[i]))
          .setValue(copyFromUtf8(keysAndValues[i + 1]));
    }
    server.reply(state.build());
  }

  /** Sends a change. An empty value means that the entry does not exist. */
  private void change(String key, String previous, String current) {
    WatchReply.Builder reply = WatchTest.changes(++version, "m/" + key).toBuilder();
    reply
        .getChangesBuilder(0)
        .setPreviousVersion(previous.isEmpty() ? 0 : 1)
        .setPreviousValue(copyFromUtf8(previous))
        .setDeleted(current.isEmpty())
        .setValue(copyFromUtf8(current));
    server.reply(reply.build());
  }

  @Test
  void aListenerReceivesTheRepairAndTheDeletionOfAnUndecodableValue() {
    watch("1", "one", "2", "2");
    change("1", "one", "1");
    change("2", "2", "two");
    change("2", "two", "");
    assertThat(events)
        .containsExactly(
            "undecodable m/1", "{2=2}", "1: null -> 1", "undecodable m/2", "2: null -> null");
  }

  @Test
  void aListenerNeverConfusesStoredKeysThatDecodeToTheSameKey() {
    watch("007", "1", "042", "2", "42", "3");
    change("042", "2", "");
    change("007", "1", "4");
    change("7", "", "5");
    change("007", "4", "");
    change("42", "3", "");
    assertThat(events)
        .containsExactly(
            "undecodable m/042",
            "{7=1, 42=3}",
            "7: 1 -> 4",
            "undecodable m/007",
            "7: null -> 5",
            "42: 3 -> null");
  }

  @Test
  void anIterationResumesAfterTheLastKeyWhenItsScanFails() {
    CompletableFuture<List<Long>> keys =
        CompletableFuture.supplyAsync(
            () -> map.keySet().stream().toList(), task -> new Thread(task).start());
    // A scan of several replies starts again on a dedicated connection.
    transport.acceptScan().reply(page("m/1").build());
    ServerEnd<ScanRequest, ScanReply> broken = transport.acceptScan();
    broken.reply(page("m/1").build());
    broken.reply(
        ScanReply.newBuilder().setRefusal(Refusal.newBuilder().setCode(Code.UNAVAILABLE)).build());
    ServerEnd<ScanRequest, ScanReply> resumed = transport.acceptScan();
    assertThat(resumed.take().getFrom().toStringUtf8()).isEqualTo("m/1\0");
    resumed.reply(page("m/2").setDone(true).build());
    assertThat(Harness.result(keys)).containsExactly(1L, 2L);
  }

  private static ScanReply.Builder page(String key) {
    ScanReply.Builder page = ScanReply.newBuilder();
    page.addEntriesBuilder().setKey(copyFromUtf8(key));
    return page;
  }
}
