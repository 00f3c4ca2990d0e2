package io.ratiskv.server.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RelayedCallTest {
  private final ClientSide client = new ClientSide();
  private final LeaderSide leader = new LeaderSide();
  private MethodType type;
  private ServerCall.Listener<ScanRequest> relay;

  private void start(MethodType kind) {
    type = kind;
    relay =
        RelayedCall.start(client, options -> leader, new Metadata(), Leader.getDefaultInstance());
  }

  /** Sends as many requests as the relay demands, up to 100. */
  private void sendRequests() {
    for (int i = 0; i < 100 && client.demand > 0; i++) {
      client.demand--;
      relay.onMessage(ScanRequest.getDefaultInstance());
    }
  }

  private void sendResponses() {
    for (int i = 0; i < 100 && leader.demand > 0; i++) {
      leader.demand--;
      leader.listener.onMessage(ScanReply.getDefaultInstance());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"UNARY", "SERVER_STREAMING"})
  void aRepeatedRequestFailsTheCall(MethodType kind) {
    start(kind);
    sendRequests();
    relay.onHalfClose();
    assertThat(leader.received).isEqualTo(1);
    assertThat(client.status.getCode()).isEqualTo(Status.Code.INTERNAL);
    assertThat(client.status.getDescription()).contains("exactly one request");
  }

  @Test
  void aRepeatedResponseFailsTheCall() {
    start(MethodType.UNARY);
    sendResponses();
    assertThat(client.received).isEqualTo(1);
    assertThat(client.status.getDescription()).contains("exactly one response");
  }

  @Test
  void aUnaryCallIsRelayedWithoutWaitingForReadiness() {
    start(MethodType.UNARY);
    relay.onMessage(ScanRequest.getDefaultInstance());
    relay.onHalfClose();
    leader.listener.onMessage(ScanReply.getDefaultInstance());
    leader.listener.onClose(Status.OK, new Metadata());
    assertThat(leader.received).isEqualTo(1);
    assertThat(client.received).isEqualTo(1);
    assertThat(client.status).isEqualTo(Status.OK);
  }

  @Test
  void aRelayedStreamAppliesBackpressureInBothDirections() {
    start(MethodType.BIDI_STREAMING);
    assertThat(client.demand + leader.demand).isZero();
    leader.capacity = 3;
    leader.listener.onReady();
    client.capacity = 5;
    relay.onReady();
    sendRequests();
    sendResponses();
    assertThat(leader.received).isEqualTo(3);
    assertThat(client.received).isEqualTo(5);
  }

  private final class ClientSide extends ServerCall<ScanRequest, ScanReply> {
    int demand;
    int capacity;
    int received;
    Status status;

    @Override
    public void request(int messages) {
      demand += messages;
    }

    @Override
    public boolean isReady() {
      return received < capacity;
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(ScanReply response) {
      received++;
    }

    @Override
    public void close(Status why, Metadata trailers) {
      assertThat(status).as("a call is closed once").isNull();
      status = why;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<ScanRequest, ScanReply> getMethodDescriptor() {
      return KvGrpc.getScanMethod().toBuilder().setType(type).build();
    }
  }

  private static final class LeaderSide extends ClientCall<ScanRequest, ScanReply> {
    int demand;
    int capacity;
    int received;
    boolean isCancelled;
    ClientCall.Listener<ScanReply> listener;

    @Override
    public void start(ClientCall.Listener<ScanReply> responses, Metadata headers) {
      listener = responses;
    }

    @Override
    public void request(int messages) {
      demand += messages;
    }

    @Override
    public boolean isReady() {
      return received < capacity;
    }

    @Override
    public void sendMessage(ScanRequest request) {
      received++;
    }

    @Override
    public void halfClose() {
      assertThat(isCancelled).as("gRPC rejects this after a cancellation").isFalse();
    }

    @Override
    public void cancel(String message, Throwable cause) {
      isCancelled = true;
      listener.onClose(Status.CANCELLED, new Metadata());
    }
  }
}
