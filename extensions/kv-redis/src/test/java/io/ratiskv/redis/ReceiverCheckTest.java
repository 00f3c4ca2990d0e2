package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the check on a simulated network, in simulated time. */
class ReceiverCheckTest {
  private final Network network = new Network();
  private boolean hasPassed;
  private final ReceiverCheck check = new ReceiverCheck(network, () -> hasPassed = true);

  private static final class Network extends EmbeddedChannel {
    private final StringBuilder received = new StringBuilder();
    private int millis;
    private int firstSendMillis = -1;
    private int resetMillis = Integer.MAX_VALUE;

    /** The sends that still succeed once the client's reset has arrived. */
    private int absorbedSends;

    @Override
    protected void handleOutboundMessage(Object message) {
      ByteBuf bytes = (ByteBuf) message;
      received.append(bytes.toString(US_ASCII));
      bytes.release();
      firstSendMillis = firstSendMillis < 0 ? millis : firstSendMillis;
      if (millis - firstSendMillis >= resetMillis) {
        absorbedSends--;
      }
    }

    @Override
    public boolean isActive() {
      return absorbedSends >= 0 && super.isActive();
    }

    void pass(int duration) {
      for (int i = 0; i < duration; i++) {
        millis++;
        advanceTimeBy(1, MILLISECONDS);
        runPendingTasks();
      }
    }
  }

  private void endInputAfter(int millis) {
    network.freezeTime();
    check.restartClock();
    network.pass(millis);
    check.start();
  }

  private void reply(String text) {
    var _ = network.writeAndFlush(Unpooled.copiedBuffer(text, US_ASCII));
  }

  @ParameterizedTest
  @CsvSource({"0, 100, 0", "0, 1, 1", "100, 100, 1", "2000, 350, 1", "2000, 1000, 0"})
  void aClosedClientIsNoticedFromAfarAndBehindAProxy(int timeout, int roundTrip, int proxies) {
    network.resetMillis = roundTrip;
    network.absorbedSends = 2 * proxies;
    endInputAfter(timeout);
    reply(":1\r\n");
    network.pass(2000);
    assertThat(hasPassed).isFalse();
    assertThat(network.isActive()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0, 140", "5000, 1400"})
  void aScriptPassesWithinTheDocumentedDelay(int waited, int delay) {
    endInputAfter(waited);
    reply("+first\r\n");
    reply("+second\r\n");
    network.pass(delay);
    assertThat(hasPassed).isTrue();
    assertThat(network.received).hasToString("+first\r\n+second\r\n");
  }

  @Test
  void aReplyThatIsWrittenDuringTheFlushOfEarlierOutputKeepsItsPlace() {
    network
        .write(Unpooled.copiedBuffer("+first\r\n", US_ASCII))
        .addListener(sent -> reply("+third\r\n"));
    endInputAfter(0);
    reply("+second\r\n");
    network.pass(2000);
    assertThat(network.received).hasToString("+first\r\n+second\r\n+third\r\n");
  }

  @Test
  void closingTheConnectionReleasesTheHeldReplies() {
    endInputAfter(0);
    ByteBuf reply = Unpooled.copiedBuffer("+OK\r\n", US_ASCII);
    ChannelFuture sent = network.writeAndFlush(reply);
    network.finishAndReleaseAll();
    assertThat(reply.refCnt()).isZero();
    assertThat(sent.cause()).isNotNull();
    assertThat(hasPassed).isFalse();
  }
}
