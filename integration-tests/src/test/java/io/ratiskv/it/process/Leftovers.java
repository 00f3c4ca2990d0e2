package io.ratiskv.it.process;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the resources that would outlive this JVM if it were killed. Each name includes the pid, so
 * a later JVM can find and remove what a dead one left.
 */
final class Leftovers {
  private static final String PREFIX = "ratiskv-";
  private static final Pattern NAME = Pattern.compile("ratiskv-(\\d+)-.*");

  private Leftovers() {}

  static String name(String what) {
    return PREFIX + ProcessHandle.current().pid() + "-" + what;
  }

  /** Returns whether the named resource belongs to a JVM that no longer exists. */
  static boolean isOrphan(String name) {
    Matcher matcher = NAME.matcher(name);
    if (!matcher.matches()) {
      return false;
    }
    Optional<ProcessHandle> owner = ProcessHandle.of(Long.parseLong(matcher.group(1)));
    return owner.filter(ProcessHandle::isAlive).isEmpty();
  }
}
