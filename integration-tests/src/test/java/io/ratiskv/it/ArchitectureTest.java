package io.ratiskv.it;

import static com.tngtech.archunit.base.DescribedPredicate.or;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.conditions.ArchConditions.accessTargetWhere;
import static com.tngtech.archunit.lang.conditions.ArchConditions.dependOnClassesThat;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.GeneralCodingRules.ACCESS_STANDARD_STREAMS;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.ratiskv.ratis.RatisInternals;
import java.lang.invoke.MethodHandles;
import java.time.Clock;
import java.time.Instant;
import java.util.Timer;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** Which modules and packages may use which others, and what the replicated core may not use. */
@AnalyzeClasses(packages = "io.ratiskv", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {

  private static final String CORE = "io.ratiskv.statemachine.core..";

  /** Ratis's copy of gRPC and protobuf, which every module may use. */
  private static final String LIBRARIES = "org.apache.ratis.thirdparty..";

  private static final String[] SERVER = {
    "io.ratiskv.statemachine..",
    "io.ratiskv.ratis..",
    "io.ratiskv.rocksdb..",
    "io.ratiskv.service..",
    "io.ratiskv.server.."
  };

  private static final DescribedPredicate<JavaClass> RATIS =
      resideInAPackage("org.apache.ratis..")
          .and(DescribedPredicate.not(resideInAPackage(LIBRARIES)));

  /** The module diagram of {@code docs/internals/architecture.md}, by top-level package. */
  @ArchTest
  static final ArchRule modulesDependOnlyOnThoseBelowThem =
      PackageOrder.of("io.ratiskv")
          .add("protocol")
          .add("statemachine", "protocol")
          .add("ratis", "statemachine")
          .add("rocksdb", "statemachine")
          // Three packages of kv-client.
          .add("internal", "protocol")
          .add("client", "protocol", "internal")
          .add("json", "client")
          .add("service", "ratis")
          .add("server", "service", "client")
          .add("recipes", "client")
          .add("redis", "client")
          .add("micrometer", "client")
          .add("embedded", "client", "server")
          .add("testkit", "client", "server")
          .add("cli", "recipes", "redis", "server")
          .add("spring", "embedded", "json", "micrometer", "recipes", "testkit")
          .add("testing")
          .rule();

  @ArchTest
  static final ArchRule theServicesPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.service")
          .layer("security")
          .layer("metrics")
          .layer("commit")
          .layer("diagnostics")
          .layer("client", "readindex")
          .rule();

  @ArchTest
  static final ArchRule theServersPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.server")
          .layer("config", "grpc")
          .layer("relay")
          .layer("bootstrap", "monitor")
          .layer("admin", "http")
          .layer(PackageOrder.ROOT)
          .rule();

  @ArchTest
  static final ArchRule onlyTheServersHttpPackageUsesTheClient =
      noClasses()
          .that()
          .resideInAnyPackage("io.ratiskv.service..", "io.ratiskv.server..")
          .and()
          .resideOutsideOfPackage("io.ratiskv.server.http")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.ratiskv.client..");

  @ArchTest
  static final ArchRule theAdaptersPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.ratis")
          .layer(PackageOrder.ROOT)
          .layer("metrics", "storage")
          .layer("server")
          .rule();

  @ArchTest
  static final ArchRule theWorkaroundsDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.ratis.server")
          .layer("settings")
          .layer("election", "log")
          .layer("snapshot")
          .layer("replication")
          .layer("transport")
          .layer(PackageOrder.ROOT)
          .rule();

  @ArchTest
  static final ArchRule theStateMachinesPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.statemachine")
          .layer("core")
          .layer("runtime")
          .layer("snapshot")
          .layer("database")
          .layer(PackageOrder.ROOT)
          .rule();

  @ArchTest
  static final ArchRule theCoresPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.statemachine.core")
          .layer("database", "decode")
          .layer("map")
          .layer("watch")
          .layer(PackageOrder.ROOT)
          .layer("snapshot")
          .layer("disk")
          .rule();

  @ArchTest
  static final ArchRule theClientsPackagesDependOnlyOnLowerLayers =
      PackageOrder.of("io.ratiskv.client.internal")
          .layer(PackageOrder.ROOT)
          .layer("net")
          .layer("leader")
          .layer("stream")
          .layer("engine")
          .rule();

  @ArchTest
  static final ArchRule onlyTheAdaptersUseRatis =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.ratiskv.statemachine",
              "io.ratiskv.statemachine.runtime",
              "io.ratiskv.statemachine.snapshot",
              "io.ratiskv.statemachine.database",
              "io.ratiskv.ratis..")
          .should()
          .dependOnClassesThat(RATIS)
          .because("what is hard must be testable without a cluster");

  @ArchTest
  static final ArchRule onlyRatisInternalsUsesReflection =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.ratiskv.statemachine..",
              "io.ratiskv.ratis..",
              "io.ratiskv.service..",
              "io.ratiskv.server..")
          .and(DescribedPredicate.not(belongToAnyOf(RatisInternals.class)))
          .should()
          .dependOnClassesThat()
          .resideInAPackage("java.lang.reflect")
          .orShould(accessTargetWhere(isMethod(MethodHandles.class, "privateLookupIn")))
          .because("an upgrade of Ratis must find every use of its private members");

  @ArchTest
  static final ArchRule onlyTheWorkaroundsUseRatisInternals =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.ratiskv.ratis..")
          .should()
          .dependOnClassesThat(belongToAnyOf(RatisInternals.class))
          .because("all workarounds belong in kv-ratis");

  @ArchTest
  static final ArchRule onlyItsOwnModuleUsesRocksDb =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.ratiskv.rocksdb")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rocksdb..")
          .because("the memory engine must work without it");

  @ArchTest
  static final ArchRule theClientStandsOnTheProtocolAlone =
      classes()
          .that()
          .resideInAPackage("io.ratiskv.client..")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "io.ratiskv.client..",
              "io.ratiskv.protocol..",
              "java..",
              "javax.net.ssl..",
              LIBRARIES,
              "io.ratiskv.internal",
              "org.jspecify..")
          .because("users import it, and take over all that it needs");

  @ArchTest
  static final ArchRule theClientAndTheRecipesLogOnlyThroughClientLog =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.ratiskv.client..",
              "io.ratiskv.json..",
              "io.ratiskv.protocol..",
              "io.ratiskv.recipes..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.slf4j..")
          .because("on the module path, SLF4J may be invisible");

  @ArchTest
  static final ArchRule theClientShowsNoTransport =
      classes()
          .that()
          .resideInAPackage("io.ratiskv.client")
          .and(canBeReached())
          .should(
              notExpose(
                  resideInAnyPackage(
                      "org.apache.ratis..",
                      "io.ratiskv.protocol..",
                      "io.ratiskv.client.internal..")))
          .because("gRPC, protobuf and our messages are not part of the client's API");

  @ArchTest
  static final ArchRule onlyTheClientKnowsWhatIsBehindItsApi =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.ratiskv.client..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.ratiskv.client.internal..")
          .because("nobody can rely on it");

  @ArchTest
  static final ArchRule whatIsBehindTheApiOfTheClientDoesNotKnowIt =
      noClasses()
          .that()
          .resideInAPackage("io.ratiskv.client.internal..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.ratiskv.client")
          .because("what a user sees must not depend on how it is done");

  @ArchTest
  static final ArchRule thePortForRedisStandsOnTheClientAlone =
      classes()
          .that()
          .resideInAPackage("io.ratiskv.redis..")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "io.ratiskv.redis..",
              "io.ratiskv.client",
              "io.ratiskv.internal",
              "java..",
              "io.netty..",
              "org.slf4j..",
              "org.jspecify..")
          .because("it must run beside an application, too");

  @ArchTest
  static final ArchRule theProtocolKnowsNoOtherModule =
      noClasses()
          .that()
          .resideInAPackage("io.ratiskv.protocol..")
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.ratiskv..")
                  .and(DescribedPredicate.not(resideInAPackage("io.ratiskv.protocol.."))))
          .because("both sides stand on it");

  @ArchTest
  static final ArchRule theCoreKnowsNoHost =
      noClasses()
          .that()
          .resideInAPackage(CORE)
          .should()
          .dependOnClassesThat(
              RATIS.or(
                  resideInAnyPackage(
                      "org.apache.ratis.thirdparty.io..", "io.ratiskv.statemachine")))
          .because("the core is plain Java, and the adapter stands on it");

  @ArchTest
  static final ArchRule theCoreIsDeterministic =
      noClasses()
          .that()
          .resideInAPackage(CORE)
          .should(
              dependOnClassesThat(
                  or(
                      type(Clock.class),
                      type(Instant.class),
                      assignableTo(RandomGenerator.class),
                      assignableTo(Thread.class),
                      assignableTo(Executor.class),
                      type(Executors.class))))
          .orShould(accessTargetWhere(isMethod(System.class, "currentTimeMillis")))
          .orShould(accessTargetWhere(isMethod(System.class, "nanoTime")))
          .orShould(accessTargetWhere(isMethod(Math.class, "random")))
          .orShould(accessTargetWhere(isMethod(StrictMath.class, "random")))
          .orShould(accessTargetWhere(isMethod(UUID.class, "randomUUID")))
          .because("replicas part where apply depends on a clock, on chance or on a thread");

  @ArchTest
  static final ArchRule onlyTheCoresSnapshotPackageOpensFiles =
      noClasses()
          .that()
          .resideInAPackage(CORE)
          .and()
          .resideOutsideOfPackage("io.ratiskv.statemachine.core.snapshot")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("java\\.(nio\\.(file|channels)\\.|io\\.(RandomAccess)?File).*")
          .because("apply may reach the disk only through a Database");

  @ArchTest
  static final ArchRule everyBackgroundTaskReportsToTheTaskMonitor =
      noClasses()
          .that()
          .resideInAnyPackage(SERVER)
          .and()
          .haveNameNotMatching(".*\\.(DaemonThreads|TaskThread|TaskMonitor)")
          // These create shutdown hooks for offline commands.
          .and()
          .haveNameNotMatching(".*\\.(FileOwnership|StagedDirectory)")
          // It replaces Ratis's own timers, and reports a failure as they do.
          .and()
          .doNotHaveSimpleName("SurvivingTimer")
          .should()
          .callCodeUnitWhere(
              DescribedPredicate.describe(
                  "a task's failure would be lost", ArchitectureTest::losesFailures))
          .because("only DaemonThreads, TaskThread and TaskMonitor pass an Error to Fatal");

  @ArchTest
  static final ArchRule noLibraryOrServerUsesTheCommonPool =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.ratiskv.cli..", "io.ratiskv.testing..")
          .should(
              accessTargetWhere(
                  DescribedPredicate.describe(
                      "uses the common pool", ArchitectureTest::usesCommonPool)))
          .because("the application may keep that pool busy");

  @ArchTest
  static final ArchRule noLibraryWaitsForAPlainFutureOnItsCallersThread =
      noClasses()
          .that()
          .resideOutsideOfPackages(SERVER)
          .and()
          .resideOutsideOfPackages("io.ratiskv.cli..", "io.ratiskv.redis..", "io.ratiskv.testing..")
          // The first only waits, and the second waits on its own thread.
          .and()
          .haveNameNotMatching(".*\\.(ClientFuture|BackgroundTask)")
          .should(accessTargetWhere(isMethod(CompletableFuture.class, "join")))
          .orShould(accessTargetWhere(isMethod(CompletableFuture.class, "get")))
          .because("a worker of a ForkJoinPool would run other tasks meanwhile");

  @ArchTest
  static final ArchRule onlyOneTableDividesTheMemory =
      noClasses()
          .that()
          .resideInAnyPackage(SERVER)
          .and()
          .doNotHaveSimpleName("MemoryShare")
          .should(accessTargetWhere(isMethod(Runtime.class, "maxMemory")))
          .because("the shares must be seen together");

  @ArchTest
  static final ArchRule onlyTheCommandLinePrints =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.ratiskv.cli..", "io.ratiskv.testkit..", "io.ratiskv.testing..")
          // These silence gRPC, which uses Java's own log.
          .and()
          .doNotHaveSimpleName("NetworkThreads")
          .and()
          .doNotHaveSimpleName("CancelledStreams")
          .should(ACCESS_STANDARD_STREAMS)
          .orShould(dependOnClassesThat(resideInAPackage("java.util.logging..")))
          .because("libraries log through SLF4J");

  @ArchTest
  static final ArchRule thePackagesOfTheCommandLineFormNoCycle =
      slices().matching("io.ratiskv.cli.(*)..").should().beFreeOfCycles();

  private static boolean losesFailures(JavaCall<?> call) {
    JavaClass owner = call.getTargetOwner();
    boolean hasFactory =
        call.getTarget().getRawParameterTypes().stream().anyMatch(type(ThreadFactory.class));
    if (call.getName().equals("<init>")) {
      return owner.isEquivalentTo(Thread.class)
          || owner.isEquivalentTo(Timer.class)
          || owner.isEquivalentTo(FutureTask.class)
          || owner.isEquivalentTo(ScheduledThreadPoolExecutor.class)
          || (owner.isEquivalentTo(ThreadPoolExecutor.class) && !hasFactory);
    }
    if (owner.isEquivalentTo(CompletableFuture.class)) {
      return call.getName().matches("(run|supply|thenRun)Async");
    }
    return owner.isEquivalentTo(Executors.class)
        ? !hasFactory || call.getName().contains("Scheduled")
        : owner.isAssignableTo(ExecutorService.class) && call.getName().equals("submit");
  }

  /** The timeouts of a future pass, because they need only the JDK's timer thread. */
  private static boolean usesCommonPool(JavaAccess<?> access) {
    JavaClass owner = access.getTargetOwner();
    String name = access.getName();
    if (owner.isAssignableTo(CompletionStage.class)) {
      return name.matches(".*Async|delayedExecutor|defaultExecutor")
          && access.getTarget() instanceof CodeUnitAccessTarget method
          && method.getRawParameterTypes().stream().noneMatch(type(Executor.class));
    }
    return owner.isAssignableTo(ForkJoinTask.class)
        || (owner.getPackageName().startsWith("java.") && name.matches("commonPool|parallel.*"));
  }

  private static DescribedPredicate<JavaAccess<?>> isMethod(Class<?> owner, String name) {
    return target(owner(type(owner)))
        .and(target(name(name)))
        .as("%s.%s", owner.getSimpleName(), name);
  }

  /** In supertypes, in public and protected members: signatures with their type arguments. */
  private static ArchCondition<JavaClass> notExpose(DescribedPredicate<JavaClass> hidden) {
    return new ArchCondition<>("not expose types that " + hidden.getDescription()) {
      @Override
      public void check(JavaClass type, ConditionEvents events) {
        Stream.concat(type.getSuperclass().stream(), type.getInterfaces().stream())
            .forEach(supertype -> report(type, type.getFullName(), supertype, events));
        type.getMembers().stream()
            .filter(ArchitectureTest::isVisible)
            .forEach(member ->
                signature(member)
                    .forEach(part -> report(type, member.getFullName(), part, events)));
      }

      private void report(JavaClass type, String where, JavaType part, ConditionEvents events) {
        part.getAllInvolvedRawTypes().stream()
            .filter(hidden)
            .forEach(exposed ->
                events.add(
                    SimpleConditionEvent.violated(type, where + " exposes " + exposed.getName())));
      }
    };
  }

  private static boolean isVisible(JavaMember member) {
    return member.getModifiers().contains(JavaModifier.PUBLIC)
        || member.getModifiers().contains(JavaModifier.PROTECTED);
  }

  /** The types that a member's declaration names. */
  private static Stream<JavaType> signature(JavaMember member) {
    return member instanceof JavaCodeUnit code
        ? Stream.concat(
            Stream.of(code.getReturnType()),
            Stream.concat(
                code.getParameterTypes().stream(), code.getThrowsClause().getTypes().stream()))
        : Stream.of(((JavaField) member).getType());
  }

  /** Public, and within nothing that isn't: members of an interface are public in any case. */
  private static DescribedPredicate<JavaClass> canBeReached() {
    return DescribedPredicate.describe(
        "can be reached from outside",
        type ->
            type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass().map(canBeReached()::test).orElse(true));
  }
}
