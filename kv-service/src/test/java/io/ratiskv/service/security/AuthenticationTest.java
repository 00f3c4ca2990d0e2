package io.ratiskv.service.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.PeerGrpc;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.junit.jupiter.api.Test;

/** Tests which gRPC methods each role may call. */
class AuthenticationTest {
  private static List<String> calls(Role role) {
    return Stream.of(
            KvGrpc.getServiceDescriptor(),
            AdminGrpc.getServiceDescriptor(),
            DiagnosticsGrpc.getServiceDescriptor(),
            PeerGrpc.getServiceDescriptor())
        .flatMap(service -> service.getMethods().stream())
        .filter(method -> Authentication.mayCall(role, method))
        .map(MethodDescriptor::getBareMethodName)
        .toList();
  }

  @Test
  void clientsMayUseKeysAndGetTheStatus() {
    assertThat(calls(Role.CLIENT))
        .containsExactlyInAnyOrder(
            "Connect", "Scan", "Watch", "PacedWatch", "GetStatus", "GetMemberStatuses");
    assertThat(calls(Role.READ_ONLY))
        .containsExactlyInAnyOrder(
            "Connect", "Scan", "Watch", "PacedWatch", "GetStatus", "GetMemberStatuses");
  }

  @Test
  void aMonitorMayOnlyGetTheStatus() {
    assertThat(calls(Role.MONITOR)).containsExactlyInAnyOrder("GetStatus", "GetMemberStatuses");
  }

  @Test
  void serversMayUseKeysAndGetAndChangeTheMembers() {
    assertThat(calls(Role.PEER))
        .containsExactlyInAnyOrder(
            "Connect",
            "Scan",
            "Watch",
            "PacedWatch",
            "AskTerm",
            "GetStatus",
            "GetMemberStatuses",
            "GetBootstrapState",
            "ListMembers",
            "AddMember",
            "RemoveMember");
  }

  @Test
  void administratorsMayCallEveryMethod() {
    assertThat(calls(Role.ADMIN))
        .contains("Backup", "TransferLeadership", "TakeSnapshot", "ChangeParameters")
        .hasSize(
            KvGrpc.getServiceDescriptor().getMethods().size()
                + AdminGrpc.getServiceDescriptor().getMethods().size()
                + DiagnosticsGrpc.getServiceDescriptor().getMethods().size()
                + PeerGrpc.getServiceDescriptor().getMethods().size());
  }
}
