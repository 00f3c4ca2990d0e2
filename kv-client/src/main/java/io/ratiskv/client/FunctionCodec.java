package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import java.util.function.Function;

/** A codec that delegates to two functions. */
record FunctionCodec<T>(
    String typeName, Function<? super T, byte[]> encoder, Function<byte[], ? extends T> decoder)
    implements Codec<T> {
  FunctionCodec {
    requireNonNull(encoder, "encoder");
    requireNonNull(decoder, "decoder");
  }

  @Override
  public byte[] encode(T value) {
    return encoder.apply(requireNonNull(value, "value"));
  }

  @Override
  public T decode(byte[] bytes) {
    return decoder.apply(bytes);
  }
}
