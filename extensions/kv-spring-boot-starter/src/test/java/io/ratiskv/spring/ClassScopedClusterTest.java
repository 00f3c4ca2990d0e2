package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

@Slow
class ClassScopedClusterTest {
  private static TestCluster cluster;

  @ExtendWith(KvClusterExtension.class)
  static class Sample {
    @BeforeAll
    static void start(TestCluster started) {
      cluster = started;
    }

    @Test
    void aTest() {}
  }

  @Test
  void aSharedClusterStopsWhenItsTestClassFinishes() {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(Sample.class)).build(),
            listener);
    assertThat(listener.getSummary().getTestsSucceededCount()).isEqualTo(1);
    for (String endpoint : cluster.endpoints()) {
      int port = Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
      assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
          .isInstanceOf(ConnectException.class);
    }
  }
}
