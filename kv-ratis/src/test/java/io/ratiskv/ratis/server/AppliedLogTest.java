package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ReadLogReply;
import java.io.IOException;
import java.lang.reflect.Proxy;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class AppliedLogTest {
  /** Reads from entry 5 on. All entries of the log have term 1 and the test vector of CRC32C. */
  private static ReadLogReply read(TermIndex applied) throws IOException {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1);
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFromUtf8("123456789"));
    RaftLog log =
        (RaftLog)
            Proxy.newProxyInstance(
                RaftLog.class.getClassLoader(),
                new Class<?>[] {RaftLog.class},
                (proxy, method, arguments) -> {
                  LogEntryProto found = entry.setIndex((Long) arguments[0]).build();
                  return method.getName().equals("get") ? found : TermIndex.valueOf(found);
                });
    ReadLogReply.Builder reply = ReadLogReply.newBuilder().setFirstIndex(5);
    AppliedLog.addLog(reply, log, applied);
    return reply.build();
  }

  @Test
  void aReplyHasTheAppliedEntriesAndTheChecksumOfTheOneBefore() throws IOException {
    ReadLogReply reply = read(TermIndex.valueOf(1, 7));

    assertThat(reply.getEntriesCount()).isEqualTo(3);
    assertThat(reply.getPreviousChecksum()).isEqualTo(0xe3069283);
  }

  @Test
  void aLogThatASnapshotOfAnotherTermReplacesIsNotServed() throws IOException {
    ReadLogReply reply = read(TermIndex.valueOf(2, 7));

    assertThat(reply.getEntriesCount()).isZero();
    assertThat(reply.hasPreviousChecksum()).isFalse();
  }
}
