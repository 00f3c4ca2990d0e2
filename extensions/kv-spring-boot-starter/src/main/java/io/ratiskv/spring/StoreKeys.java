package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.protocol.Limits;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Converts application-supplied names, which can be any text, to valid store keys. */
final class StoreKeys {
  private StoreKeys() {}

  /** Returns whether the store accepts the text as a key. */
  static boolean isValid(String key) {
    return key.length() <= Limits.MAX_KEY_BYTES
        && UTF_8.newEncoder().canEncode(key)
        && key.getBytes(UTF_8).length <= Limits.MAX_KEY_BYTES;
  }

  /** Returns the name itself if it is valid after the prefix, otherwise its digest. */
  static String fit(String prefix, String name) {
    return isValid(prefix + name) ? name : digest(name);
  }

  /** Returns a fixed-length SHA-256 digest of the text. */
  static String digest(String text) {
    // UTF-16, because UTF-8 cannot represent unpaired surrogates.
    ByteBuffer bytes = ByteBuffer.allocate(Character.BYTES * text.length());
    bytes.asCharBuffer().put(text);
    try {
      return "sha256:"
          + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes.array()));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }
}
