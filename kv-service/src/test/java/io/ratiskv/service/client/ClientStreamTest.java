package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

class ClientStreamTest {
  private static final ServerMessage RESPONSE = ServerMessage.getDefaultInstance();

  private final FakeCall<ServerMessage> call = new FakeCall<>();
  private final ClientStream stream =
      new ClientStream(call, "", 2, new HashSet<>(), new RequestMetrics(new PrometheusRegistry()));

  @Test
  void noMessageIsReadFromAClientWithTooManyPendingRequests() {
    stream.start();
    stream.received();
    stream.received();
    assertThat(call.requested()).as("the first, and one more").isEqualTo(2);

    stream.respond(RESPONSE);

    assertThat(call.requested()).isEqualTo(3);
  }

  @Test
  void noMessageIsReadFromAClientThatDoesNotReadItsResponses() {
    stream.start();
    call.setReady(false);
    stream.received();
    stream.respond(RESPONSE);
    assertThat(call.requested()).isEqualTo(1);

    call.setReady(true);

    assertThat(call.requested()).isEqualTo(2);
  }
}
