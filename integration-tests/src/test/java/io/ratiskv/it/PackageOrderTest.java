package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.ratiskv.ratis.Peer;
import io.ratiskv.server.config.RatisMapping;
import org.junit.jupiter.api.Test;

class PackageOrderTest {
  /**
   * {@code RatisMapping} in {@code server} uses {@code service}, and {@code Peer} in {@code ratis}.
   */
  private final JavaClasses classes =
      new ClassFileImporter().importClasses(RatisMapping.class, Peer.class);

  private final PackageOrder order = PackageOrder.of("io.ratiskv").layer("service");

  @Test
  void aDependencyOnALowerLayerIsAllowed() {
    assertThat(isViolated(order.layer("ratis").layer("server"))).isFalse();
  }

  @Test
  void aDependencyOnAHigherLayerIsAViolation() {
    assertThat(isViolated(order.layer("server").layer("ratis"))).isTrue();
  }

  @Test
  void aDependencyWithinALayerIsAViolation() {
    assertThat(isViolated(order.layer("ratis", "server"))).isTrue();
  }

  @Test
  void anUndeclaredPackageIsAViolation() {
    assertThat(isViolated(order.layer("ratis"))).isTrue();
  }

  private boolean isViolated(PackageOrder declared) {
    return declared.rule().evaluate(classes).hasViolation();
  }
}
