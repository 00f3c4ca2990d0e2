package io.ratiskv.recipes;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.testing.Slow;

/** Tests the recipes on servers of release 0.2.0, which have no selectors. */
@Slow
class OldServerTest extends RecipeContract {
  @Override
  int featureLevel() {
    return FeatureLevel.SELECTORS - 1;
  }
}
