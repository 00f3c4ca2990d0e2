package io.ratiskv.testing;

/** Throws checked exceptions without declaring them, as Kotlin, Scala and Lombok do. */
public final class Undeclared {
  private Undeclared() {}

  /** Throws the failure. The return type lets a caller write {@code throw raise(failure)}. */
  @SuppressWarnings("unchecked")
  public static <E extends Throwable> RuntimeException raise(Throwable failure) throws E {
    throw (E) failure;
  }
}
