package io.ratiskv.it;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The permitted dependencies between the direct subpackages of one package, declared from the
 * bottom up. An undeclared subpackage violates the rule.
 */
final class PackageOrder extends ArchCondition<JavaClass> {
  /** Stands for the classes in the parent package itself. */
  static final String ROOT = "";

  private final String parent;

  /** For each subpackage, all those that it may use, including itself. */
  private final Map<String, Set<String>> allowed = new HashMap<>();

  private PackageOrder(String parent) {
    super("follow the order in docs/internals/architecture.md");
    this.parent = parent;
  }

  static PackageOrder of(String parent) {
    return new PackageOrder(parent);
  }

  /** Adds a subpackage that may use the given ones, and all that they may use. */
  PackageOrder add(String name, String... uses) {
    Set<String> all = new HashSet<>(Set.of(name));
    for (String lower : uses) {
      all.addAll(allowed.get(lower));
    }
    allowed.put(name, all);
    return this;
  }

  /** Adds subpackages that may use all earlier ones, but not each other. */
  PackageOrder layer(String... names) {
    String[] lower = allowed.keySet().toArray(String[]::new);
    for (String name : names) {
      add(name, lower);
    }
    return this;
  }

  ArchRule rule() {
    return classes().that().resideInAPackage(parent + "..").should(this);
  }

  @Override
  public void check(JavaClass type, ConditionEvents events) {
    Set<String> usable = allowed.get(subpackage(type));
    if (usable == null) {
      events.add(
          SimpleConditionEvent.violated(type, type.getName() + " has no place in the order"));
      return;
    }
    for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
      String target = subpackage(dependency.getTargetClass());
      if (target != null && !usable.contains(target)) {
        events.add(SimpleConditionEvent.violated(dependency, dependency.getDescription()));
      }
    }
  }

  /** Returns null for a class outside the parent package. */
  private @Nullable String subpackage(JavaClass type) {
    String name = type.getPackageName() + ".";
    return name.startsWith(parent + ".")
        ? name.substring(parent.length() + 1).replaceFirst("\\..*", "")
        : null;
  }
}
