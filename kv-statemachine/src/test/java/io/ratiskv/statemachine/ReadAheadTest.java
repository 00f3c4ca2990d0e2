package io.ratiskv.statemachine;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import java.io.IOException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ReadAheadTest {
  private final DiskReplica disk = DiskReplica.empty();
  private final Replica replica = disk.replica();
  private final ClientSession client = new ClientSession(replica, ALICE);
  private final TreeMap<Long, ByteString> backlog = new TreeMap<>();
  private final ReadAhead readAhead =
      new ReadAhead(
          new LogListener() {
            @Override
            public SortedMap<Long, ByteString> unapplied(int maxBytes) {
              return new TreeMap<>(backlog);
            }
          });

  ReadAheadTest() throws IOException {
    client.send(put("a", "a"), put("b", "b"), put("c", "c"));
    disk.seal();
    disk.database().dataReads = 0;
  }

  @Test
  void theKeysOfAllWaitingEntriesAreReadBeforeTheFirstAndOnlyOnce() {
    receive(append("a", "1"));
    receive(append("b", "2"));
    receive(append("a", "3"));
    receive(append("new", "4"));

    applyNext();
    assertThat(disk.database().dataReads).isEqualTo(3);

    while (!backlog.isEmpty()) {
      applyNext();
    }
    assertThat(disk.database().dataReads).isEqualTo(3);
    assertThat(replica.value("a") + replica.value("b") + replica.value("new")).isEqualTo("a13b24");
  }

  @Test
  void anEntryOfALaterReleaseDoesNotFailTheEntryBeforeIt() {
    receive(append("a", "1"));
    receive(LogEntry.newBuilder().setFeatureLevel(FeatureLevel.NEWEST + 1).build().toByteString());

    applyNext();

    assertThat(replica.value("a")).isEqualTo("a1");
  }

  private void receive(Operation operation) {
    receive(ByteString.copyFrom(Entries.entry(client.batch(operation))));
  }

  private void receive(ByteString entry) {
    backlog.put(replica.index() + backlog.size() + 1, entry);
  }

  private void applyNext() {
    readAhead.before(backlog.firstKey(), replica.state());
    replica.apply(backlog.pollFirstEntry().getValue().toByteArray());
  }
}
