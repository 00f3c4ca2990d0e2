package io.ratiskv.it.chaos;

import io.ratiskv.it.process.Release;
import io.ratiskv.it.process.Tool;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chaos targets that run server processes, one for each {@link ProcessSetting}. */
final class ProcessTargets {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessTargets.class);

  private ProcessTargets() {}

  /** Creates a setting for one run. */
  private interface Maker {
    ProcessSetting make() throws Exception;
  }

  static ChaosTarget plain() {
    return target("processes", ProcessSetting::plain);
  }

  static ChaosTarget disks() {
    return target("processes-disks", BadDisks::new);
  }

  static ChaosTarget dyingDisks() {
    return target("processes-dying-disks", DyingDisks::new);
  }

  static ChaosTarget upgrade(Release release) {
    return target("processes-upgrade-" + release, () -> new UnfinishedUpgrade(release));
  }

  static boolean isUpgrade(ChaosTarget target) {
    return target.name().equals(upgrade(Release.previous()).name());
  }

  static ChaosTarget links() {
    return target("processes-network", BadLinks::new);
  }

  static ChaosTarget clocks() {
    return target("processes-clocks", BadClocks::new);
  }

  /** Returns the targets that this machine supports, and logs those that it doesn't. */
  static List<ChaosTarget> possible() {
    List<ChaosTarget> targets = new ArrayList<>();
    targets.add(plain());
    addIf(Tool.TMPFS, disks(), targets);
    addIf(Tool.STRACE, dyingDisks(), targets);
    addIf(Tool.NETWORK, links(), targets);
    addIf(Tool.FAKETIME, clocks(), targets);
    return targets;
  }

  private static void addIf(Tool tool, ChaosTarget target, List<ChaosTarget> targets) {
    if (tool.isAvailable()) {
      targets.add(target);
    } else {
      LOG.warn("LEFT OUT: {}, since this machine lacks {}", target.name(), tool.need());
    }
  }

  private static ChaosTarget target(String name, Maker maker) {
    return new ChaosTarget() {
      @Override
      public String name() {
        return name;
      }

      @Override
      public ChaosCluster start() throws Exception {
        return ProcessCluster.start(maker.make());
      }
    };
  }
}
