package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.Operation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.MethodDescriptor;
import org.junit.jupiter.api.Test;

/** Ensures that {@link CallMatrixIT} covers every kind of call, including new ones. */
class CallKindsTest {
  /** Enum placeholders, and a method that only servers call. */
  private static final Set<String> NO_CLIENT_CALLS =
      Set.of("KIND_NOT_SET", "KIND_UNSPECIFIED", "UNRECOGNIZED", "GetBootstrapState");

  @Test
  void everyMethodMessageAndOperationOfTheProtocolHasARowInTheCallMatrix() {
    Set<String> protocol = new TreeSet<>();
    for (MethodDescriptor method : methods()) {
      protocol.add(method.getName());
      if (method.getInputType().findFieldByName("stale") != null) {
        protocol.add(method.getName() + ".stale");
      }
    }
    Stream.of(ClientMessage.KindCase.values()).map(Enum::name).forEach(protocol::add);
    Stream.of(Operation.Kind.values()).map(Enum::name).forEach(protocol::add);
    protocol.removeAll(NO_CLIENT_CALLS);

    assertThat(
            Stream.of(CallKind.values())
                .flatMap(call -> Stream.of(call.covers.split(" ")))
                .filter(name -> !name.isEmpty()))
        .as("what the constants of CallKind cover")
        .containsExactlyInAnyOrderElementsOf(protocol);
  }

  private static List<MethodDescriptor> methods() {
    return Stream.of(ClientMessage.getDescriptor(), GetStatusRequest.getDescriptor())
        .flatMap(message -> message.getFile().getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .toList();
  }
}
