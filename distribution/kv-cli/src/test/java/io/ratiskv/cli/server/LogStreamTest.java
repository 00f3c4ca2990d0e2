package io.ratiskv.cli.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogStreamTest {
  @Test
  void aBlockedReaderCostsCountedLinesButBlocksNeitherWritersNorTheExit() throws Exception {
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    ByteArrayOutputStream read =
        new ByteArrayOutputStream() {
          @Override
          public void flush() {
            blocked.complete(null);
            resumed.join();
          }
        };
    AtomicLong reported = new AtomicLong();
    LogStream log = new LogStream(new PrintStream(read, false, UTF_8), 6, reported::addAndGet);
    log.detach();
    for (int i = 0; i < 10; i++) {
      log.write((i + "\n").getBytes(UTF_8));
      blocked.join();
    }
    log.drain(System.nanoTime() + 1);
    assertThat(log.droppedLines()).isEqualTo(6);

    resumed.complete(null);
    log.drain(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
    assertThat(read.toString(UTF_8)).isEqualTo("0\n1\n2\n3\n");
    assertThat(reported).hasValue(6);
  }
}
