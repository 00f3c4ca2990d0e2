package io.ratiskv.service.security;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessRulesTest {
  private static final Principal BILLING = new Principal(Role.CLIENT, "billing");
  private static final Principal OTHER = new Principal(Role.CLIENT, "other");
  private static final Principal READER = new Principal(Role.READ_ONLY, "dashboard");

  private static boolean may(AccessRules rules, Principal who, Action action, String key) {
    return rules.allows(who, action, ByteString.copyFromUtf8(key));
  }

  @Test
  void withoutRulesAllKeysAreAllowedButReadersCannotWrite() {
    assertThat(may(AccessRules.OPEN, OTHER, Action.WRITE, "k")).isTrue();
    assertThat(may(AccessRules.OPEN, OTHER, Action.READ, "k")).isTrue();
    assertThat(may(AccessRules.OPEN, READER, Action.READ, "k")).isTrue();
    assertThat(may(AccessRules.OPEN, READER, Action.WRITE, "k")).isFalse();
    assertThat(AccessRules.OPEN.allowsAny(READER, Action.WRITE)).isFalse();
  }

  @Test
  void aKeyThatNoRuleAllowsIsDenied() {
    AccessRules rules =
        AccessRules.parse(
            List.of(
                "# a comment",
                "",
                "client/billing  read,write  billing/",
                "client/*\tread\tpublic/",
                "read-only/dashboard read *"));
    assertThat(may(rules, BILLING, Action.WRITE, "billing/1")).isTrue();
    assertThat(may(rules, BILLING, Action.READ, "public/1")).isTrue();
    assertThat(may(rules, BILLING, Action.WRITE, "public/1")).isFalse();
    assertThat(may(rules, BILLING, Action.WRITE, "billing")).isFalse();
    assertThat(may(rules, OTHER, Action.READ, "billing/1")).isFalse();
    assertThat(may(rules, OTHER, Action.READ, "public/1")).isTrue();
    assertThat(may(rules, READER, Action.READ, "anything")).isTrue();
    assertThat(may(rules, new Principal(Role.READ_ONLY, "x"), Action.READ, "public/1")).isFalse();
    assertThat(rules.allowsAll(READER, Action.READ)).isTrue();
    assertThat(rules.allowsAll(BILLING, Action.WRITE)).isFalse();
    assertThat(rules.allowsAny(OTHER, Action.WRITE)).isFalse();
  }

  /** The range of a prefix ends at the first key without that prefix: "a0" for "a/". */
  @Test
  void aRangeIsAllowedOnlyIfASingleRuleCoversAllOfIt() {
    AccessRules rules =
        AccessRules.parse(
            List.of("client/* read a/", "client/* read a0 open-ended", "client/* read b%FF"));
    assertThat(mayRange(rules, "a/", "a0")).isTrue();
    assertThat(mayRange(rules, "a/1", "a/2")).isTrue();
    assertThat(mayRange(rules, "a/", "a1")).as("two rules together").isFalse();
    assertThat(mayRange(rules, "a/", "")).as("a range without an end").isFalse();
    assertThat(mayRange(rules, "a", "a0")).isFalse();
    assertThat(mayRange(rules, "", "")).isFalse();
    ByteString last = ByteString.copyFrom(new byte[] {'b', (byte) 0xff});
    assertThat(rules.allowsRange(OTHER, Action.READ, last, ByteString.copyFromUtf8("c"))).isTrue();
    assertThat(rules.allowsRange(OTHER, Action.READ, last, ByteString.copyFromUtf8("c0")))
        .isFalse();
    assertThat(rules.allowsRange(OTHER, Action.WRITE, last, last)).isFalse();
  }

  @Test
  void everyRangeIsAllowedToAClientThatMayUseAllKeys() {
    assertThat(mayRange(AccessRules.parse(List.of("client/* read *")), "", "")).isTrue();
    Principal ops = new Principal(Role.ADMIN, "ops");
    ByteString all = ByteString.EMPTY;
    assertThat(AccessRules.parse(List.of()).allowsRange(ops, Action.WRITE, all, all)).isTrue();
  }

  private static boolean mayRange(AccessRules rules, String from, String end) {
    return rules.allowsRange(
        OTHER, Action.READ, ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(end));
  }

  @Test
  void aPrefixCanHaveAnyBytes() {
    AccessRules rules = AccessRules.parse(List.of("client/* read a%20%FF"));
    ByteString key = ByteString.copyFrom(new byte[] {'a', ' ', (byte) 0xff, 1});
    assertThat(rules.allows(OTHER, Action.READ, key)).isTrue();
    assertThat(may(rules, OTHER, Action.READ, "a b")).isFalse();
  }

  /** Rules that are pasted from a web page often contain invisible characters. */
  @Test
  void invisibleWhitespaceIsTrimmedAroundARuleAndRejectedInsideIt() {
    AccessRules rules = AccessRules.parse(List.of("\u200Bclient/* read a/\u00A0"));
    assertThat(may(rules, OTHER, Action.READ, "a/b")).isTrue();
    assertThatThrownBy(() -> AccessRules.parse(List.of("client/* read \u00A0a")))
        .hasMessageStartingWith("line 1: invisible character U+00A0");
    AccessRules meant = AccessRules.parse(List.of("client/* read a%C2%A0"));
    assertThat(may(meant, OTHER, Action.READ, "a\u00A0b")).isTrue();
  }

  @Test
  void onlyAStarAloneMeansAllKeys() {
    AccessRules all = AccessRules.parse(List.of("client/* read *"));
    assertThat(all.allowsAll(OTHER, Action.READ)).isTrue();
    AccessRules star = AccessRules.parse(List.of("client/* read %2A"));
    assertThat(may(star, OTHER, Action.READ, "*k")).isTrue();
    assertThat(may(star, OTHER, Action.READ, "k")).isFalse();
  }

  @Test
  void theErrorForAMissingRulesFileShowsTheLinesThatAllowEverything(@TempDir Path directory) {
    assertThatThrownBy(() -> AccessRules.read(directory.resolve("rules")))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(
            "file not found", "'client/* read,write *' and 'read-only/* read *'");
  }

  @Test
  void aTruncatedRulesFileIsRejected(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("rules"), "client/* read secret/of/all/\n");
    assertThat(may(AccessRules.read(file), OTHER, Action.READ, "secret")).isFalse();
    Files.writeString(file, "client/* read s");
    assertThatThrownBy(() -> AccessRules.read(file))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the last line does not end with a newline");
  }

  @Test
  void operatorsMayUseAllKeysWithoutARule() {
    AccessRules none = AccessRules.parse(List.of());
    assertThat(may(none, new Principal(Role.ADMIN, "ops"), Action.WRITE, "k")).isTrue();
    assertThat(may(none, OTHER, Action.READ, "k")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client/a",
        "client/a read",
        "client read k/",
        "peer/n1 read k/",
        "admin/x read k/",
        "client/a b read k/",
        "client/ read k/",
        "client/ä read k/",
        "client/* delete k/",
        "client/* read, k/",
        "read-only/* write k/",
        "monitor/* read k/",
        "client/* read k/ more",
        "client/* read %2",
        "client/* read %zz"
      })
  void anInvalidRuleIsReportedWithItsLineNumber(String line) {
    assertThatThrownBy(() -> AccessRules.parse(List.of("# first", line)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("line 2: ");
  }

  private static AccessRules rules(String... lines) {
    return AccessRules.parse(List.of(lines));
  }

  @Test
  void aMonitorMayUseNoKey() {
    Principal monitor = new Principal(Role.MONITOR, "prometheus");
    for (Action action : Action.values()) {
      assertThat(AccessRules.OPEN.allowsAny(monitor, action)).isFalse();
    }
  }

  @Test
  void oneRuleGivesEachPrincipalThePrefixWithItsName() {
    AccessRules rules = rules("client/* read,write tenants/{name}/");
    List<String> names = List.of("other", "other-2", "other.", "Other", "othe", ".", "..", "_");
    for (String caller : names) {
      for (String owner : names) {
        String key = "tenants/" + owner + "/k";
        assertThat(may(rules, new Principal(Role.CLIENT, caller), Action.WRITE, key))
            .as("%s writes %s", caller, key)
            .isEqualTo(caller.equals(owner));
      }
    }
    assertThat(mayRange(rules, "tenants/other/", "tenants/other0")).isTrue();
    assertThat(mayRange(rules, "tenants/other/", "tenants/other1")).isFalse();
    assertThat(mayRange(rules, "tenants/", "tenants0")).isFalse();
    assertThat(may(rules, OTHER, Action.READ, "tenants/{name}/k")).isFalse();
    assertThat(rules("client/* read {name}/").allowsAll(OTHER, Action.READ)).isFalse();
    assertThat(may(rules("client/* read %7Bname}/"), OTHER, Action.READ, "{name}/k")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "t/{name}",
        "t/{name} open-ended",
        "t/{name}-",
        "t/{name}./",
        "t/{name}_x/",
        "t/{name}%2D/",
        "t/{name}{name}/"
      })
  void aNameMustBeFollowedByASeparator(String prefix) {
    assertThatThrownBy(() -> rules("client/* read " + prefix))
        .hasMessageStartingWith("line 1: ")
        .hasMessageContaining("{name}");
  }

  @Test
  void twoRulesMustNotLetOneNameReachIntoThePrefixOfAnother() {
    assertThatThrownBy(() -> rules("client/* read logs/{name}/", "read-only/* read {name}/"))
        .hasMessageStartingWith("line 2: ")
        .hasMessageContaining("that line 1 grants");
    assertThatThrownBy(() -> rules("client/* read t/{name}/", "client/* read t/old-{name}/"))
        .hasMessageContaining("that line 2 grants");

    AccessRules apart =
        rules("client/* read t/{name}/", "client/* write t/{name}#", "client/* read t/#{name}/");
    assertThat(may(apart, OTHER, Action.READ, "t/#other/k")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client/ops read,write t/shared/",
        "client/ops write t/shared/data/2027/",
        "client/* read t/shared/",
        "read-only/* read t/shared/data/",
        "client/* write t/shared/da open-ended"
      })
  void aNameGetsThePrefixOfOthersOnlyIfARuleConfirmsIt(String other) {
    String tenants = "client/* read,write t/{name}/data/";
    assertThatThrownBy(() -> rules(tenants, other))
        .hasMessageStartingWith("line 2: line 1 would give keys with this prefix to client/shared");

    AccessRules confirmed = rules(tenants, other, "client/shared read,write t/{name}/data/");
    Principal shared = new Principal(Role.CLIENT, "shared");
    assertThat(may(confirmed, shared, Action.WRITE, "t/shared/data/k")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client/auditor read t/other/",
        "client/other read,write t/other/logs/",
        "client/ops read,write *",
        "client/ops read,write t/",
        "client/ops read,write t/eu-",
        "client/* read,write t/@shared/",
        "client/* read,write t/shared#",
        "client/* read public/"
      })
  void aRuleThatGivesNoNameThePrefixOfOthersNeedsNoConfirmation(String other) {
    AccessRules rules = rules("client/* read,write t/{name}/", other);

    assertThat(may(rules, OTHER, Action.WRITE, "t/other/k")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"orders/acme", "orders/b42", "café", "a%2520", "{name}/orders"})
  void aPrefixThatEndsInALetterOrDigitMustBeMarkedAsOpenEnded(String prefix) {
    assertThatThrownBy(() -> rules("client/* read " + prefix))
        .hasMessageContaining("line 1: the prefix " + prefix + " ends in a letter or a digit")
        .hasMessageContaining("open-ended");
    assertThat(rules("client/* read " + prefix + " open-ended").allowsAny(OTHER, Action.READ))
        .isTrue();
  }

  @Test
  void anOpenEndedPrefixGrantsLongerNamesAndSoDoesOneWithAnEncodedEnd() {
    AccessRules marked = rules("client/* read orders/acme open-ended");
    assertThat(may(marked, OTHER, Action.READ, "orders/acme-2")).isTrue();
    assertThat(rules("client/* read orders/acm%65").digest()).isEqualTo(marked.digest());
  }

  @Test
  void theIndexOfPrefixesAgreesWithALinearSearch() {
    Random random = new Random(152);
    Supplier<String> word =
        () ->
            random
                .ints(1 + random.nextInt(5), 0, 3)
                .mapToObj(i -> "#/:".substring(i, i + 1))
                .collect(Collectors.joining());
    for (int round = 0; round < 200; round++) {
      List<String> prefixes = Stream.generate(word).limit(8).toList();
      AccessRules rules =
          AccessRules.parse(prefixes.stream().map(each -> "client/other read " + each).toList());
      for (String key : Stream.generate(word).limit(20).toList()) {
        assertThat(may(rules, OTHER, Action.READ, key))
            .as("%s with %s", key, prefixes)
            .isEqualTo(prefixes.stream().anyMatch(key::startsWith));
      }
    }
  }

  @Test
  void theDigestDependsOnTheRulesButNotOnTheirForm() {
    long digest = rules("client/a read,write a/", "client/* read {name}/").digest();

    assertThat(rules("# new", "client/*  read {name}%2F", "client/a write,read a/").digest())
        .isEqualTo(digest);
    assertThat(
            Stream.of(
                    rules("client/a read a/", "client/* read {name}/"),
                    rules("client/b read,write b/", "client/* read {name}/"),
                    rules("client/a read,write a/", "read-only/* read {name}/"),
                    rules("client/a read,write a/", "client/* read /"),
                    rules(),
                    AccessRules.OPEN)
                .map(AccessRules::digest))
        .doesNotHaveDuplicates()
        .doesNotContain(digest);
  }

  @Test
  void aDigestIsReportedForAMinuteAfterItsRulesWereReplaced() {
    RecentDigests digests = new RecentDigests();
    digests.add(1, 0);
    digests.add(2, SECONDS.toNanos(1));
    digests.add(1, SECONDS.toNanos(2));
    digests.add(1, SECONDS.toNanos(60));
    assertThat(digests.list()).containsExactly(2L, 1L);

    digests.add(1, SECONDS.toNanos(62));
    assertThat(digests.list()).containsExactly(1L);
  }
}
