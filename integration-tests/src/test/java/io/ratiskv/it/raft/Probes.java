package io.ratiskv.it.raft;

import static net.bytebuddy.matcher.ElementMatchers.isBridge;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.none;
import static net.bytebuddy.matcher.ElementMatchers.not;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Field;
import java.util.Arrays;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.agent.builder.AgentBuilder.RedefinitionStrategy;
import net.bytebuddy.agent.builder.ResettableClassFileTransformer;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import org.jspecify.annotations.Nullable;

/**
 * An agent that reports each call of a {@link Point} in this JVM, until it is closed. The members
 * that the instrumented classes use are public.
 */
public final class Probes implements AutoCloseable {
  private static volatile @Nullable Listener listener;

  private final Instrumentation jvm = ByteBuddyAgent.install();
  private final ResettableClassFileTransformer transformer;

  /** One call of a point. A listener may replace an argument before the call. */
  static final class Call {
    final Point point;
    final Object target;
    final Object[] arguments;

    /** Only valid after the call. */
    Object result = "";

    private final Listener listener;

    private Call(Point point, Object target, Object[] arguments, Listener listener) {
      this.point = point;
      this.target = target;
      this.arguments = arguments;
      this.listener = listener;
    }
  }

  /** Runs on the thread of the call, with the locks that a synchronized method holds. */
  interface Listener {
    void before(Call call) throws IOException;

    /** Not called if the method throws. */
    void after(Call call) throws IOException;
  }

  Probes() throws ClassNotFoundException {
    AgentBuilder agent =
        new AgentBuilder.Default()
            .disableClassFormatChanges()
            .with(RedefinitionStrategy.RETRANSFORMATION)
            .with(AgentBuilder.Listener.StreamWriting.toSystemError().withErrorsOnly())
            .ignore(none());
    for (Point point : Point.values()) {
      checkExists(point);
      Advice advice = Advice.withCustomMapping().bind(At.class, point.name()).to(Code.class);
      var method = named(point.method).and(takesArguments(point.parameters)).and(not(isBridge()));
      agent =
          agent
              .type(named(point.type))
              .transform(
                  (type, description, loader, module, domain) -> type.visit(advice.on(method)));
    }
    transformer = agent.installOn(jvm);
  }

  /** Fails for a point that another version of the code no longer has. */
  private static void checkExists(Point point) throws ClassNotFoundException {
    Class<?> type = Class.forName(point.type, false, Probes.class.getClassLoader());
    if (Arrays.stream(type.getDeclaredMethods())
        .noneMatch(
            m -> m.getName().equals(point.method) && m.getParameterCount() == point.parameters)) {
      throw new AssertionError(point.type + " has no method for " + point);
    }
  }

  /** Replaces the listener; null for none. */
  void report(@Nullable Listener to) {
    listener = to;
  }

  @Override
  public void close() {
    listener = null;
    transformer.reset(jvm, RedefinitionStrategy.RETRANSFORMATION);
  }

  /** Returns a private field of an object or its superclass. */
  static Object field(Object owner, String name) {
    for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
      try {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
      } catch (ReflectiveOperationException e) {
        // Try the superclass.
      }
    }
    throw new AssertionError(owner.getClass() + " has no field " + name);
  }

  /** Called by an instrumented method at its entry. Returns the argument of {@link #exit}. */
  public static @Nullable Object enter(String point, Object target, Object[] arguments)
      throws IOException {
    Listener now = listener;
    if (now == null) {
      return null;
    }
    Call call = new Call(Point.valueOf(point), target, arguments, now);
    now.before(call);
    return call;
  }

  /** Called by an instrumented method when it returns. */
  public static void exit(@Nullable Object entered, Object result) throws IOException {
    if (entered instanceof Call call) {
      call.result = result;
      call.listener.after(call);
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  private @interface At {}

  /** The code that is copied into each instrumented method. */
  @SuppressWarnings({"unused", "UnusedVariable"}) // The agent calls it, and reads its assignments.
  private static final class Code {
    @Advice.OnMethodEnter
    static @Nullable Object enter(
        @At String point,
        @Advice.This(optional = true) Object target,
        @Advice.AllArguments(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object[] arguments)
        throws IOException {
      Object[] copy = arguments;
      Object call = Probes.enter(point, target, copy);
      arguments = copy;
      return call;
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter Object call, @Advice.Return(typing = Assigner.Typing.DYNAMIC) Object result)
        throws IOException {
      Probes.exit(call, result);
    }
  }
}
