package io.ratiskv.redis;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Scripts by their SHA-1. A compiled script is up to a hundred times as large as its text, so the
 * two have separate limits, and a script is compiled again if only its text is left. Thread-safe.
 */
final class ScriptCache {
  private static final int MAX_SCRIPTS = 500;

  /**
   * An upper bound on compiled size per source byte. The densest code has a variable and an
   * operator in two bytes.
   */
  private static final long COMPILED_BYTES_PER_BYTE = 100;

  private final long maxBytes;
  private final Map<String, byte[]> texts = new HashMap<>();
  private final Map<String, Script> compiled = new HashMap<>();
  private long textBytes;
  private long compiledBytes;

  /**
   * Creates an empty cache.
   *
   * @param maxBytes the limit for the texts, and separately for the compiled scripts. One script
   *     always fits
   */
  ScriptCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a script, and returns it. The caller must not change the text afterwards.
   *
   * @throws CommandError if it does not compile
   */
  synchronized Script load(byte[] text) {
    String name = Script.sha1(text);
    Script script = find(name);
    if (script != null) {
      return script;
    }
    script = Script.compile(text);
    if (texts.size() == MAX_SCRIPTS || textBytes + text.length > maxBytes) {
      // Drop all scripts, as a Redis restart does. Clients resend them after a NOSCRIPT error.
      clear();
    }
    texts.put(name, text);
    textBytes += text.length;
    return remember(name, script, text);
  }

  synchronized @Nullable Script find(String name) {
    Script script = compiled.get(name);
    byte[] text = texts.get(name);
    return script != null || text == null ? script : remember(name, Script.compile(text), text);
  }

  synchronized boolean contains(String name) {
    return texts.containsKey(name);
  }

  synchronized void clear() {
    texts.clear();
    textBytes = 0;
    clearCompiled();
  }

  private Script remember(String name, Script script, byte[] text) {
    long bytes = COMPILED_BYTES_PER_BYTE * text.length;
    if (compiledBytes + bytes > maxBytes) {
      clearCompiled();
    }
    compiled.put(name, script);
    compiledBytes += bytes;
    return script;
  }

  private void clearCompiled() {
    compiled.clear();
    compiledBytes = 0;
  }
}
