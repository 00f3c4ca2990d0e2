package io.ratiskv.service.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.LoadReport;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class LoadSampleTest {
  private final LoadSample sample = new LoadSample();

  @Test
  void aKeyWithATwentiethOfTheCallsIsFoundAmongAMillionOthers() {
    for (int i = 0; i < 1_052_640; i++) {
      read(i % 20 == 0 ? "users/hot" : "users/" + i);
    }

    LoadReport report = sample.end(10);

    assertThat(report.getEstimated()).isTrue();
    assertThat(report.getAll().getReads()).isEqualTo(1_052_640);
    assertThat(names(report.getKeys())).containsExactly("users/hot");
    // Eight standard errors.
    assertThat(report.getKeys().getRows(0).getCounts().getReads()).isBetween(39_000L, 66_000L);
  }

  @Test
  void aLightLoadIsCountedExactlyAndAPrefixWithOneBusyChildIsLeftOut() {
    List.of("app/orders/acme#1", "app/orders/acme#1", "app/orders/zeta#1").forEach(this::read);

    LoadReport report = sample.end(2);

    assertThat(report.getEstimated()).isFalse();
    assertThat(names(report.getPrefixes())).containsExactly("app/orders/", "app/orders/acme#");
    assertThat(report.getPrefixes().getTotal()).isEqualTo(3);
    assertThat(report.getKeys().getRows(0).getCounts().getReads()).isEqualTo(2);
  }

  @Test
  void theLongestKeysShrinkTheSampleAndStillFitInAReply() {
    String padding = "x".repeat(Limits.MAX_KEY_BYTES - 10);
    for (int i = 0; i < 1000; i++) {
      read(padding + i + "/");
    }
    LoadSample larger = new LoadSample();
    for (int i = 0; i < 5000; i++) {
      read(larger, padding + (i % 10 == 0 ? "hot" : i));
    }

    assertThat(sample.end(-1).getSerializedSize()).isLessThan(Limits.MAX_VALUE_BYTES);
    LoadReport report = larger.end(10);
    assertThat(report.getEstimated()).isTrue();
    assertThat(names(report.getKeys())).containsExactly(padding + "hot");
  }

  @Test
  void aLongScanDoesNotHideTheKeyWithATwentiethOfTheCalls() {
    for (int page = 0; page < 1000; page++) {
      ScanReply.Builder reply = ScanReply.newBuilder();
      for (int i = 0; i < 1000; i++) {
        reply.addEntriesBuilder().setKey(ByteString.copyFromUtf8("old/" + page + "-" + i));
      }
      sample.replied(Client.UNLISTED, ScanRequest.getDefaultInstance(), reply.build());
    }
    for (int i = 0; i < 4000; i++) {
      read(i % 20 == 0 ? "users/hot" : "users/" + i);
    }

    LoadReport report = sample.end(1);

    assertThat(names(report.getKeys())).containsExactly("users/hot");
    assertThat(names(report.getPrefixes())).containsExactly("old/");
  }

  private void read(String key) {
    read(sample, key);
  }

  private static void read(LoadSample into, String key) {
    into.read(
        Client.UNLISTED,
        List.of(ByteString.copyFromUtf8(key)),
        List.of(ReadResult.getDefaultInstance()));
  }

  private static List<String> names(LoadReport.Ranking ranking) {
    return ranking.getRowsList().stream().map(row -> row.getKey().toStringUtf8()).toList();
  }
}
