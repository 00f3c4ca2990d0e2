package io.ratiskv.spring;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcomes;

/**
 * Logs at startup each feature of the starter that has backed off, with the condition that failed.
 * It refers to the configuration classes by name, because their libraries may be missing.
 */
record BackOffReport(ConfigurableListableBeanFactory beans) implements SmartInitializingSingleton {
  private static final Logger LOG = LoggerFactory.getLogger(BackOffReport.class);
  private static final String FRAMEWORKS = "io.ratiskv.spring.KvFrameworksAutoConfiguration";
  private static final String COORDINATION = "io.ratiskv.spring.KvCoordinationAutoConfiguration";
  private static final String SHEDLOCK = COORDINATION + "$ShedLock#lockProvider";

  /** The description of each feature, by the class or method that declares its conditions. */
  private static final Map<String, String> PARTS =
      new TreeMap<>(
          Map.of(
              FRAMEWORKS + "$Caches",
              "caches",
              FRAMEWORKS + "$Sessions",
              "web sessions",
              FRAMEWORKS + "$Sessions#ratiskvSessionEvents",
              "session events",
              SHEDLOCK,
              "ShedLock's locks",
              COORDINATION + "$Integration#lockRegistry",
              "Spring Integration's locks",
              COORDINATION + "$Integration#metadataStore",
              "Spring Integration's metadata",
              COORDINATION + "$Integration#ratiskvLeaderEvents",
              "leader elections"));

  @Override
  public void afterSingletonsInstantiated() {
    Map<String, ConditionAndOutcomes> outcomes =
        ConditionEvaluationReport.get(beans).getConditionAndOutcomesBySource();
    if (report("caches, web sessions, locks, metadata or elections", outcomes.get(FRAMEWORKS))) {
      return;
    }
    boolean isWrapped = beans.containsSingleton(KvCoordinationAutoConfiguration.ShedLock.WRAPPED);
    PARTS.forEach((source, part) -> {
      if (!(isWrapped && source.equals(SHEDLOCK))) {
        report(part, outcomes.get(source));
      }
    });
  }

  /** Logs the first condition that did not match, and returns whether there was one. */
  private static boolean report(String part, @Nullable ConditionAndOutcomes conditions) {
    if (conditions != null) {
      for (ConditionAndOutcome condition : conditions) {
        if (!condition.getOutcome().isMatch()) {
          log(part, String.valueOf(condition.getOutcome().getMessage()));
          return true;
        }
      }
    }
    return false;
  }

  static void log(String part, String reason) {
    LOG.info("Ratis KV does not provide {}: {}", part, reason);
  }
}
