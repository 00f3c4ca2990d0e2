package io.ratiskv.ratis.server.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.junit.jupiter.api.Test;

class ReplicationCallsTest {
  @Test
  void anEventLoopHandlesOnlyTheResponsesThatCannotWaitForADisk() {
    assertThat(isInline(FastThreadLocalThread::new, AppendResult.SUCCESS)).isTrue();
    assertThat(isInline(FastThreadLocalThread::new, AppendResult.NOT_LEADER)).isFalse();
    assertThat(isInline(FastThreadLocalThread::new, AppendResult.INCONSISTENCY)).isFalse();
    assertThat(isInline(Thread::new, AppendResult.SUCCESS)).isFalse();
  }

  private static boolean isInline(Function<Runnable, Thread> threads, AppendResult result) {
    AppendEntriesReplyProto reply = AppendEntriesReplyProto.newBuilder().setResult(result).build();
    return CompletableFuture.supplyAsync(
            () -> ReplicationCalls.isSafeInline(reply), task -> threads.apply(task).start())
        .join();
  }
}
