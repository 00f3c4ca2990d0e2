package io.ratiskv.spring;

/**
 * Converts cached values and session attributes to bytes. Define a bean of this type to replace
 * Java serialization. Implementations must be thread-safe, and are responsible for restricting the
 * classes that they instantiate.
 */
public interface KvSerializer {
  /**
   * Returns bytes from which {@link #deserialize} can restore the object, including its class. A
   * session detects a modified attribute by comparing these bytes.
   *
   * @throws RuntimeException if the object cannot be serialized; a cache then skips it
   */
  byte[] serialize(Object value);

  /**
   * Returns the object that the bytes represent.
   *
   * @throws RuntimeException if they cannot be read; the cache entry or session counts as absent
   */
  Object deserialize(byte[] bytes);
}
