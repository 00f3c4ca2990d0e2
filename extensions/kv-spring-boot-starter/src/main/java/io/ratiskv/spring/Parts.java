package io.ratiskv.spring;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives each active part of the starter the prefix of its keys, and logs it. Thread-safe. */
final class Parts {
  private static final Logger LOG = LoggerFactory.getLogger(KvFrameworksAutoConfiguration.class);

  /** Keeps the keys of different applications apart. */
  private final String prefix;

  private final AtomicBoolean isWarningDue;

  /**
   * @param isShared whether the prefix is the default of all applications without a name
   */
  Parts(String prefix, boolean isShared) {
    this.prefix = prefix;
    this.isWarningDue = new AtomicBoolean(isShared);
  }

  /** Logs that a part is active, and returns the prefix of its keys. */
  String activate(String part, String what) {
    String keys = prefix + part + "/";
    LOG.info(
        "Ratis KV stores {} under {} (to disable: ratiskv.{}.enabled=false)", what, keys, part);
    if (isWarningDue.getAndSet(false)) {
      LOG.warn(
          "This application has no name, so it shares the logins, caches and locks under {} with"
              + " every other nameless application on the cluster. Set spring.application.name"
              + " for separate keys, or ratiskv.key-prefix={} to keep the existing ones",
          prefix,
          prefix);
    }
    return keys;
  }
}
