package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests that the immutable arguments of calls work in mocks and as keys of hash maps. */
class ArgumentValuesTest {
  private static List<Object> distinctArguments() {
    KeyRange range = KeyRange.prefix("a/");
    Scan scan = Scan.of(range);
    KeySelector selector = KeySelector.prefix("a/");
    return List.of(
        If.absent(),
        If.exists(),
        If.version(3),
        If.notVersion(3),
        If.value("secret"),
        If.value("a longer secret"),
        If.length(3),
        If.atLeast(3),
        If.atMost(3),
        If.notLeased(),
        range,
        KeyRange.of("a/", "b"),
        KeyRange.of("a", "b"),
        scan,
        Scan.of(KeyRange.all()),
        scan.after("a/1"),
        scan.descending(),
        scan.limit(3),
        scan.keysOnly(),
        selector,
        KeySelector.prefix("b/"),
        selector.leased(),
        selector.matching("??"),
        new MapKeys(List.of()),
        new MapKeys(List.of(ByteString.copyFromUtf8("a/1"))));
  }

  @Test
  void argumentsAreEqualIfAndOnlyIfTheyWereBuiltAlike() {
    List<Object> first = distinctArguments();
    List<Object> second = distinctArguments();
    assertThat(first).isEqualTo(second).hasSameHashCodeAs(second);
    assertThat(first).allMatch(each -> second.indexOf(each) == second.lastIndexOf(each));
  }

  @Test
  void theTextOfAnArgumentTellsItFromOthersAndShowsNoValue() {
    assertThat(distinctArguments())
        .map(Object::toString)
        .doesNotHaveDuplicates()
        .noneMatch(text -> text.contains("secret") || text.contains("@") || text.contains("\n"))
        .contains("If.value(6 bytes)", "Scan[KeyRange[from \"a/\" to \"a0\"], limit 3]");
  }
}
