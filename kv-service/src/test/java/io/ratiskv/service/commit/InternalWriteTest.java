package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.statemachine.core.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that callbacks on the server's own commands do not run on the apply thread. */
class InternalWriteTest {
  private final Request.InternalWrite write =
      Request.InternalWrite.of(Command.newBuilder().setOpen(OpenSession.newBuilder()));
  private final CompletableFuture<Thread> continuation =
      write.reply().handle((reply, failure) -> Thread.currentThread());

  @Test
  void theReplyToAnInternalWriteIsDeliveredOnAnotherThread() throws Exception {
    write.replied(new Reply.Closed(7));
    assertThat(continuation.get(10, TimeUnit.SECONDS)).isNotSameAs(Thread.currentThread());
    assertThat(write.reply().join()).isEqualTo(new Reply.Closed(7));
  }

  @Test
  void theRejectionOfAnInternalWriteIsDeliveredOnAnotherThread() throws Exception {
    write.refused(Refusals.of(Code.UNAVAILABLE, "the server is stopping").setUnknown(true));
    assertThat(continuation.get(10, TimeUnit.SECONDS)).isNotSameAs(Thread.currentThread());
    assertThatThrownBy(() -> write.reply().join())
        .hasCauseInstanceOf(RefusedException.class)
        .hasMessageContaining("UNAVAILABLE: the server is stopping");
  }
}
