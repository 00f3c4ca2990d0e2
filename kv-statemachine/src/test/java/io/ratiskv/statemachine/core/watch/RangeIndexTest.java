package io.ratiskv.statemachine.core.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import java.util.List;
import org.junit.jupiter.api.Test;

class RangeIndexTest {
  private final RangeIndex<String> index = new RangeIndex<>();

  private void add(String from, String end) {
    index.add(new KeyRange(Bytes.utf8(from), Bytes.utf8(end)), from + " to " + end);
  }

  private List<String> candidates(String key) {
    return index.candidates(Bytes.utf8(key));
  }

  @Test
  void aLookupAmongTenThousandWatchesReturnsOnlyThoseWithAMatchingPrefix() {
    for (int i = 0; i < 5_000; i++) {
      add("user/" + i + "/", "user/" + i + "0");
      add("key" + i, "key" + i + "\0");
    }
    assertThat(candidates("other")).isEmpty();
    assertThat(candidates("user/5000/name")).isEmpty();
    assertThat(candidates("user/17/name")).containsExactly("user/17/ to user/170");
    assertThat(candidates("key4321")).contains("key4321 to key4321\0").hasSizeLessThanOrEqualTo(4);
  }

  @Test
  void aLookupFindsUnboundedBoundedAndPrefixRanges() {
    add("", "");
    add("b", "");
    add("b/1", "b/3");
    add("b/", "b0");
    assertThat(candidates("b/2"))
        .containsExactlyInAnyOrder(" to ", "b to ", "b/1 to b/3", "b/ to b0");
  }

  @Test
  void aRemovedWatchIsNotFound() {
    add("b/", "b0");
    add("c/", "c0");
    index.remove(new KeyRange(Bytes.utf8("b/"), Bytes.utf8("b0")), "b/ to b0");
    assertThat(candidates("b/1")).isEmpty();
    assertThat(candidates("c/1")).hasSize(1);
  }
}
