package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.InView;
import io.ratiskv.protocol.v1.OpenView;
import io.ratiskv.protocol.v1.ScanRequest;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.junit.jupiter.api.Test;

class KnownFieldsTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();

  @Test
  void aScanKeepsNoUnknownFieldOfItsRequest() {
    ScanRequest.Builder sent = ScanRequest.newBuilder().setLimit(3).setUnknownFields(UNKNOWN);
    ScanRequest.Builder kept = ScanRequest.newBuilder().setLimit(3);
    assertThat(KvGrpcService.knownFields(sent.build())).isEqualTo(kept.build());

    sent.setInView(InView.newBuilder().setId(1).setUnknownFields(UNKNOWN));
    kept.setInView(InView.newBuilder().setId(1));
    assertThat(KvGrpcService.knownFields(sent.build())).isEqualTo(kept.build());

    sent.setOpenView(OpenView.newBuilder().setUnknownFields(UNKNOWN));
    kept.setOpenView(OpenView.getDefaultInstance());
    assertThat(KvGrpcService.knownFields(sent.build())).isEqualTo(kept.build());
  }
}
