package io.ratiskv.ratis;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reflective access to Ratis, for workarounds that its API does not allow. Each method throws an
 * {@link IllegalStateException} if a field is missing, or the JVM forbids the access.
 */
public final class RatisInternals {
  private RatisInternals() {}

  /** A call of a method on an intercepted object. */
  public record Call(Object target, Method method, List<@Nullable Object> arguments) {
    public String name() {
      return method.getName();
    }

    /** Calls the original method, and throws what it throws. */
    public @Nullable Object proceed() throws Throwable {
      try {
        // The interface may be package-private.
        method.setAccessible(true);
        return method.invoke(target, arguments.toArray());
      } catch (InvocationTargetException e) {
        throw e.getCause() == null ? e : e.getCause();
      }
    }
  }

  /** Handles the calls of an intercepted object. */
  public interface Interceptor {
    @Nullable Object handle(Call call) throws Throwable;
  }

  /** Returns an implementation of an interface whose calls of {@code target} are intercepted. */
  public static <T> T intercept(Class<T> type, Object target, Interceptor interceptor) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                interceptor.handle(
                    new Call(
                        target,
                        method,
                        arguments == null ? List.of() : Arrays.asList(arguments)))));
  }

  /** Intercepts the calls of the object in a field, whose type must be an interface. */
  public static void intercept(Object owner, String name, Interceptor interceptor) {
    set(owner, name, intercept(field(owner, name).getType(), get(owner, name), interceptor));
  }

  /** Returns the value of a field that is not null. */
  public static Object get(Object owner, String name) {
    try {
      return field(owner, name).get(owner);
    } catch (IllegalAccessException e) {
      throw failure(owner, name, e);
    }
  }

  /** Sets a field, even if it is final. */
  public static void set(Object owner, String name, @Nullable Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (IllegalAccessException e) {
      throw failure(owner, name, e);
    }
  }

  /** Calls the method with this name, which must not be overloaded. */
  public static void call(Object owner, String name, Object... arguments) {
    try {
      Method method =
          Arrays.stream(owner.getClass().getDeclaredMethods())
              .filter(each -> each.getName().equals(name))
              .findAny()
              .orElseThrow();
      method.setAccessible(true);
      method.invoke(owner, arguments);
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw failure(owner, name, e);
    }
  }

  private static Field field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException | RuntimeException e) {
      throw failure(owner, name, e);
    }
  }

  private static IllegalStateException failure(Object owner, String name, Exception cause) {
    return new IllegalStateException(
        ("cannot access %s.%s. The server needs Ratis %s, and a JVM that allows reflection to set"
                + " final fields: %s")
            .formatted(owner.getClass().getSimpleName(), name, RatisVersion.REQUIRED, cause),
        cause);
  }
}
