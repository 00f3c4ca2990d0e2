package io.ratiskv.testing;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Stubs a graph of interfaces by method name. A method that returns another interface needs no
 * answer: it returns a stub with the same answers. Thread-safe.
 *
 * @param <S> the subclass, for chained calls
 */
public abstract class Stubs<S extends Stubs<S>> {
  /** The body of a stubbed method. It receives the method's first argument. */
  public interface Answer {
    @Nullable Object to(Object argument) throws Exception;
  }

  private final Map<String, Answer> answers = new ConcurrentHashMap<>();

  /** Makes all methods with this name return a constant. */
  public final S answer(String method, Object answer) {
    return answer(method, argument -> answer);
  }

  /** Sets the body of all methods with this name; if it is null, they return null. */
  public final S answer(String method, @Nullable Answer answer) {
    answers.put(method, answer == null ? argument -> null : answer);
    return self();
  }

  /** Returns this object. */
  protected abstract S self();

  /** Returns a stub of an interface. */
  protected final <T> T stub(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this::invoke));
  }

  private @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    Answer answer = answers.get(method.getName());
    if (answer != null) {
      return answer.to(arguments == null ? "" : arguments[0]);
    }
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, method, arguments);
    }
    if (method.getReturnType().isInterface()) {
      return stub(method.getReturnType());
    }
    throw new AssertionError("no answer to " + method);
  }
}
