package io.ratiskv.it;

import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassReader;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Label;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.MethodVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Opcodes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds the calls that may wait while their thread holds a monitor. It follows calls through our
 * own methods and their overrides, but not into lambdas.
 */
final class NoWaitInMonitor extends ArchCondition<JavaClass> {
  /** These methods enter a monitor themselves. */
  private static final Map<Class<?>, String> WAIT_IN_MONITOR =
      Map.of(Object.class, "wait", Thread.class, "join", TimeUnit.class, "timed.*");

  /** A timer's queue has a lock, which scheduling and cancelling both take. */
  private static final Map<Class<?>, String> WAIT =
      Map.of(
          Lock.class, "lock.*|tryLock",
          Condition.class, "await.*",
          CountDownLatch.class, "await",
          Semaphore.class, "(tryA|a)cquire.*",
          Future.class, "get|join|cancel",
          BlockingQueue.class, "add|offer|put|poll|take",
          ScheduledExecutorService.class, "schedule.*",
          LockSupport.class, "park.*",
          Thread.class, "sleep",
          TimeUnit.class, "sleep");

  /** These methods run unknown code, so the holder of a monitor must not call them directly. */
  private static final Map<Class<?>, String> CALL_BACK =
      Map.of(Runnable.class, "run", Supplier.class, "get", Executor.class, "execute");

  private record Site(int line, String method) {}

  NoWaitInMonitor() {
    super("not wait inside a monitor");
  }

  @Override
  public void check(JavaClass type, ConditionEvents events) {
    Set<Site> inMonitor = sitesInMonitors(type);
    for (JavaCall<?> call : type.getCodeUnitCallsFromSelf()) {
      Optional<String> wait = Optional.empty();
      boolean holdsMonitor = inMonitor.contains(new Site(call.getLineNumber(), call.getName()));
      if (isOneOf(WAIT_IN_MONITOR, call) || (holdsMonitor && isOneOf(CALL_BACK, call))) {
        wait = Optional.of(call.getDescription());
      } else if (holdsMonitor) {
        wait = pathToWait(call, new HashSet<>());
      }
      wait.ifPresent(path -> events.add(SimpleConditionEvent.violated(call, path)));
    }
  }

  private static boolean isOneOf(Map<Class<?>, String> methods, JavaCall<?> call) {
    return methods.entrySet().stream()
        .anyMatch(
            each ->
                call.getName().matches(each.getValue())
                    && call.getTargetOwner().isAssignableTo(each.getKey()));
  }

  private static Optional<String> pathToWait(JavaCall<?> call, Set<JavaCodeUnit> seen) {
    if (isOneOf(WAIT, call)) {
      return Optional.of(call.getDescription());
    }
    for (JavaCodeUnit target : targets(call)) {
      if (seen.add(target)) {
        for (JavaCall<?> next : target.getCallsFromSelf()) {
          Optional<String> rest =
              next.isDeclaredInLambda() ? Optional.empty() : pathToWait(next, seen);
          if (rest.isPresent()) {
            return Optional.of(call.getDescription() + "\n    " + rest.get());
          }
        }
      }
    }
    return Optional.empty();
  }

  private static List<JavaCodeUnit> targets(JavaCall<?> call) {
    JavaClass owner = call.getTargetOwner();
    if (!owner.getName().startsWith("io.ratiskv.")) {
      return List.of();
    }
    int parameters = call.getTarget().getRawParameterTypes().size();
    Stream<? extends JavaCodeUnit> overrides =
        owner.getAllSubclasses().stream()
            .flatMap(subclass -> subclass.getMethods().stream())
            .filter(method -> method.getName().equals(call.getName()))
            .filter(method -> method.getRawParameterTypes().size() == parameters);
    return Stream.<JavaCodeUnit>concat(call.getTarget().resolveMember().stream(), overrides)
        .toList();
  }

  /** Reads the byte code, because ArchUnit's model lacks synchronized blocks. */
  private static Set<Site> sitesInMonitors(JavaClass type) {
    Set<Site> sites = new HashSet<>();
    ClassVisitor methods =
        new ClassVisitor(Opcodes.ASM9) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            return new MonitorScan((access & Opcodes.ACC_SYNCHRONIZED) != 0, sites);
          }
        };
    try (InputStream in = type.getSource().orElseThrow().getUri().toURL().openStream()) {
      new ClassReader(in).accept(methods, ClassReader.SKIP_FRAMES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return sites;
  }

  /** A synchronized block is the code whose exception handler releases the monitor. */
  private static final class MonitorScan extends MethodVisitor {
    private record Range(Label start, Label end, Label handler) {}

    private final boolean isSynchronized;
    private final Set<Site> sites;
    private final List<Range> ranges = new ArrayList<>();
    private final Set<Range> open = new HashSet<>();
    private final Set<Label> releasingHandlers = new HashSet<>();
    private boolean hasJustEntered;
    private int line;

    MonitorScan(boolean isSynchronized, Set<Site> sites) {
      super(Opcodes.ASM9);
      this.isSynchronized = isSynchronized;
      this.sites = sites;
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
      ranges.add(new Range(start, end, handler));
    }

    @Override
    public void visitInsn(int opcode) {
      hasJustEntered = opcode == Opcodes.MONITORENTER;
    }

    @Override
    public void visitLabel(Label label) {
      open.removeIf(range -> range.end().equals(label));
      for (Range range : ranges) {
        if (range.start().equals(label)) {
          open.add(range);
          if (hasJustEntered) {
            releasingHandlers.add(range.handler());
          }
        }
      }
      hasJustEntered = false;
    }

    @Override
    public void visitLineNumber(int number, Label start) {
      line = number;
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      if (isSynchronized
          || open.stream().map(Range::handler).anyMatch(releasingHandlers::contains)) {
        sites.add(new Site(line, name));
      }
    }
  }
}
