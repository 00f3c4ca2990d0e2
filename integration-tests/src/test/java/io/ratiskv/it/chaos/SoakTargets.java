package io.ratiskv.it.chaos;

import java.util.ArrayList;
import java.util.List;

/** The cluster kinds that a soak test cycles through. */
final class SoakTargets {
  private SoakTargets() {}

  static List<ChaosTarget> all() {
    List<ChaosTarget> targets = new ArrayList<>();
    targets.add(JvmCluster.target(3));
    targets.add(JvmCluster.target(5));
    targets.add(ProxiedCluster.target());
    targets.addAll(ProcessTargets.possible());
    return targets;
  }
}
