package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServersSettingTest {
  @TempDir Path data;

  @Test
  void aChangedHostOrPortOfAnyMemberCausesAWarningWithBothAddresses() {
    List<Peer> members =
        List.of(new Peer("n1", "a:1", "a:2"), new Peer("n2-0123abcd", "b:1", "b:2"));
    assertThat(
            ServersSetting.addressWarnings(config("n1=a:1/a:2", "n2=b:1/b:2", "n3=c:1"), members))
        .isEmpty();
    assertThat(ServersSetting.addressWarnings(config("n1=x:1/x:2", "n2=b:1/b:9"), members))
        .satisfiesExactly(
            own -> assertThat(own).contains("x:1/x:2", "a:1/a:2"),
            other -> assertThat(other).contains("b:1/b:9", "b:1/b:2"));
  }

  @Test
  void aServerOfANewClusterTakesTheIdUnderWhichItIsListed() {
    assertThat(ServersSetting.identity(config("n1-0123abcd=a:1", "n2=b:1")).server())
        .isEqualTo("n1-0123abcd");
  }

  @Test
  void theDirectoryOfANumberedIdIsAcceptedUnlessAnotherServerHasThatName() throws IOException {
    DataDirectory.open(data, new ServerIdentity("c", "n1-2")).close();
    assertThat(ServersSetting.identity(config("n1=a:1", "n2=b:1")).server()).isEqualTo("n1-2");
    assertThat(ServersSetting.identity(config("n1=a:1", "n1-2=b:1")).server()).isEqualTo("n1");
  }

  @Test
  void aRejoinedServerStartsOnlyUnderItsName() throws IOException {
    DataDirectory.open(data, new ServerIdentity("c", "kv-3-0123abcd")).close();
    assertThat(ServersSetting.identity(config("n1=a:1", "kv-2=b:1").as("kv-3")).server())
        .isEqualTo("kv-3-0123abcd");
    ServerIdentity renumbered = ServersSetting.identity(config("n1=a:1", "kv-2=b:1").as("kv-4"));
    assertThatThrownBy(() -> DataDirectory.open(data, renumbered))
        .hasMessageContainingAll(
            "keep this data", "set id and the server's entry in servers to kv-3;")
        .hasMessageNotContaining("empty")
        .matches(failure -> !Rejoin.isDataLost(failure));
  }

  private ServerConfig config(String... members) {
    return ServerConfig.builder("c", "n1", Stream.of(members).map(Member::parse).toList(), data)
        .build();
  }
}
