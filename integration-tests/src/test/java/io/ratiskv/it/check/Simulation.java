package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import io.ratiskv.it.check.Operation.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Generates linearizable histories: concurrent clients call an atomic store, which executes each
 * operation at a random instant between its call and its return. Operations with an unknown outcome
 * are executed late or never; failed operations are never executed.
 */
final class Simulation {
  /** The workload, with probabilities in percent. */
  record Plan(
      int clients,
      int keys,
      int operations,
      int getPercent,
      int putPercent,
      int unknownPercent,
      int failedPercent,
      boolean tokens) {

    /** Returns a plan small enough for {@link BruteForce}, with many equal times and values. */
    static Plan tiny(boolean tokens) {
      return new Plan(3, tokens ? 1 : 2, 5, 40, tokens ? 0 : 25, 20, 10, tokens);
    }

    /** Returns a plan that resembles the load of a cluster test. */
    static Plan usual(int operations, int keys, boolean tokens) {
      return new Plan(16, keys, operations, 30, tokens ? 0 : 10, 2, 1, tokens);
    }
  }

  /** An operation and the instant at which the store executes it. */
  private record Step(Operation operation, double instant) {}

  /** The kinds of operation that {@link Plan#putPercent} covers. */
  private static final List<Kind> REPLACING = List.of(Kind.PUT, Kind.PUT_IF_ABSENT, Kind.DELETE);

  private static final double NEVER_DONE = Double.POSITIVE_INFINITY;
  private static final int LONGEST_CALL = 6;

  private final Plan plan;
  private final SplittableRandom random;
  private final List<Step> steps = new ArrayList<>();
  private final Map<String, String> store = new HashMap<>();
  private final Map<String, Long> versions = new HashMap<>();

  /** The version of the last write. */
  private long version;

  private long end;

  private Simulation(Plan plan, SplittableRandom random) {
    this.plan = plan;
    this.random = random;
  }

  /** Generates a history that ends with one get for each key. */
  static List<Operation> run(Plan plan, SplittableRandom random) {
    return new Simulation(plan, random).run();
  }

  private List<Operation> run() {
    long[] clock = new long[plan.clients()];
    for (int i = 0; i < plan.operations(); i++) {
      int client = random.nextInt(plan.clients());
      long call = clock[client] + random.nextLong(3);
      long returned = call + random.nextLong(LONGEST_CALL);
      clock[client] = returned;
      end = Math.max(end, returned);
      call(client, call, returned);
    }
    for (int key = 0; key < plan.keys(); key++) {
      Operation get =
          new Operation(
              steps.size(),
              plan.clients(),
              Kind.GET,
              "k" + key,
              "",
              end + 1,
              end + 1,
              Status.OK,
              Output.NONE);
      steps.add(new Step(get, end + 1));
    }
    List<Step> byInstant = new ArrayList<>(steps);
    byInstant.sort(Comparator.comparingDouble(Step::instant));
    return byInstant.stream()
        .map(step -> step.instant() == NEVER_DONE ? step.operation() : answer(step.operation()))
        .sorted(Comparator.comparingInt(Operation::number))
        .toList();
  }

  private void call(int client, long call, long returned) {
    Kind kind = kind();
    Status status = status();
    String key = "k" + random.nextInt(plan.keys());
    Operation operation =
        new Operation(
            steps.size(),
            client,
            kind,
            key,
            input(kind, client),
            call,
            returned,
            status,
            Output.NONE);
    steps.add(new Step(operation, instant(status, call, returned)));
  }

  private Kind kind() {
    int percent = random.nextInt(100);
    return percent < plan.getPercent()
        ? Kind.GET
        : percent < plan.getPercent() + plan.putPercent()
            ? REPLACING.get(random.nextInt(REPLACING.size()))
            : Kind.APPEND;
  }

  private Status status() {
    int percent = random.nextInt(100);
    return percent < plan.unknownPercent()
        ? Status.INFO
        : percent < plan.unknownPercent() + plan.failedPercent() ? Status.FAIL : Status.OK;
  }

  private String input(Kind kind, int client) {
    return kind == Kind.GET || kind == Kind.DELETE
        ? ""
        : plan.tokens() ? Token.of(client, steps.size()) : random.nextBoolean() ? "a" : "b";
  }

  private double instant(Status status, long call, long returned) {
    return switch (status) {
      case OK -> call + random.nextDouble() * (returned - call);
      case INFO -> random.nextBoolean() ? NEVER_DONE : call + random.nextDouble() * 20;
      case FAIL -> NEVER_DONE;
    };
  }

  private Operation answer(Operation operation) {
    String key = operation.key();
    boolean there = store.containsKey(key);
    version += operation.kind() == Kind.GET ? 0 : 1;
    switch (operation.kind()) {
      case PUT -> store.put(key, operation.input());
      case PUT_IF_ABSENT -> store.putIfAbsent(key, operation.input());
      case APPEND -> store.merge(key, operation.input(), String::concat);
      case DELETE -> store.remove(key);
      case GET -> {}
    }
    boolean unchanged =
        operation.kind() == Kind.GET || (operation.kind() == Kind.PUT_IF_ABSENT && there);
    if (!unchanged) {
      versions.put(key, version);
    }
    if (operation.status() != Status.OK) {
      return operation;
    }
    String value = store.get(key);
    long itsVersion = versions.getOrDefault(key, 0L);
    Output output =
        switch (operation.kind()) {
          case GET ->
              value == null ? Output.read(false, "", 0) : Output.read(true, value, itsVersion);
          case PUT -> Output.put(itsVersion);
          case APPEND -> Output.appended(itsVersion, value.length());
          case PUT_IF_ABSENT, DELETE -> Output.met(there, itsVersion);
        };
    return Change.answer(operation, Status.OK, output);
  }
}
