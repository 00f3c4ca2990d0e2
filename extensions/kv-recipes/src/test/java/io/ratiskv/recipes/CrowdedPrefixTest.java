package io.ratiskv.recipes;

import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.Limits;
import io.ratiskv.testing.Slow;
import java.util.HashSet;
import java.util.Set;

/** Tests the recipes under prefixes with more keys than a selector examines, where they scan. */
@Slow
class CrowdedPrefixTest extends RecipeContract {
  private static final int STEP = 2_600;
  private static final int CROWD = (Limits.MAX_SELECTOR_KEYS / STEP + 1) * STEP;

  private final Set<String> crowded = new HashSet<>();

  /** Adds keys that are neither places nor jobs, where a queue's selector has to pass them. */
  @Override
  synchronized String named(String name) {
    if (crowded.add(name)) {
      for (int from = 0; from < CROWD; from += STEP) {
        Transaction crowd = new Transaction();
        for (int i = from; i < from + STEP; i++) {
          crowd.put(name + "#000000!" + i, "");
        }
        kv.commit(crowd);
      }
    }
    return name;
  }

  @Override
  long keysOf(String name) {
    return super.keysOf(name) - CROWD;
  }
}
