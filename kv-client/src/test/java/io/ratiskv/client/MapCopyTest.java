package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ratiskv.json.Jackson3Codec;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Tests what leaves a map when it is copied or logged. */
class MapCopyTest {
  private static final String STORED = "{\"userName\":\"anna\",\"phone\":\"123\"}";

  record Login(String userName) {}

  @AutoClose private final FakeCluster cluster = new FakeCluster(1);

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private final Codec<Login> codec = Jackson3Codec.of(new JsonMapper(), Login.class);
  private final KvMap<String, Login> old = map("old/", codec);

  private KvMap<String, Login> map(String prefix, Codec<Login> values) {
    return KvMap.of(kv, prefix, Codec.strings(), values);
  }

  private String copyWith(Codec<Login> values) {
    kv.put("old/a", STORED);
    map("new/", values).putAll(old);
    return kv.get("new/a").valueAsString();
  }

  @Test
  void aCopyKeepsUnknownPropertiesWhetherOrNotTheMapsShareTheirCodec() {
    assertThat(copyWith(codec)).isEqualTo(STORED);
    assertThat(copyWith(Jackson3Codec.of(new JsonMapper(), Login.class))).isEqualTo(STORED);
  }

  @Test
  void aCopyToACodecWithAnotherFormIsEncodedAgain() {
    JsonMapper snakes =
        JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();
    assertThat(copyWith(Jackson3Codec.of(snakes, Login.class)))
        .isEqualTo("{\"user_name\":\"anna\"}");
    assertThat(copyWith(Codec.asText(Login.class, Login::new))).isEqualTo("Login[userName=anna]");
  }

  @Test
  void anExpiringEntryIsCopiedOnlyToAMapThatSetsAnExpiry() {
    KvMap<String, Login> copy = map("new/", codec);
    Expiry hour = Expiry.after(Duration.ofHours(1));
    try (Lease lease = kv.lease(Duration.ofHours(1))) {
      for (Expiry expiry : List.of(lease, hour)) {
        kv.put("old/a", STORED, expiry);
        for (KvMap<String, Login> target : List.of(copy, copy.withExpiry(Expiry.keep()))) {
          assertThatIllegalArgumentException()
              .isThrownBy(() -> target.putAll(old))
              .withMessageContainingAll("old/a", "Expiry.after", "Expiry.never()");
        }
      }
    }
    assertThat(copy).isEmpty();
    copy.withExpiry(hour).putAll(old);
    assertThat(copy.expiresAfter("a")).isPresent();
    copy.withExpiry(Expiry.never()).putAll(old);
    assertThat(copy.expiresAfter("a")).isEmpty();
  }

  @Test
  void aCopyThrowsIfAKeyIsStoredInTwoFormsUntilOneIsDeleted() {
    var seats = KvMap.of(kv, "seats/", Codec.doubles(), Codec.strings());
    var ordered = KvMap.of(kv, "ordered/", Codec.ordered(Double.class), Codec.strings());
    Transaction fill = new Transaction().put("seats/1.0", "anna").put("seats/999.0", "ben");
    IntStream.range(1, 1_000).forEach(seat -> fill.put("seats/" + seat, "former"));
    kv.commit(fill);

    for (String twice : List.of("seats/1", "seats/999")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> ordered.putAll(seats))
          .withMessageContainingAll('"' + twice + '"', '"' + twice + ".0\"", "Delete one");
      kv.delete(twice);
    }
    ordered.putAll(seats);
    assertThat(ordered).hasSize(999).containsEntry(1.0, "anna").containsEntry(999.0, "ben");
  }

  @Test
  void theTextOfAMapIsItsPrefixAndNeedsNoCall() {
    kv.close();
    assertThat(old).hasToString("KvMap[old/]");
  }
}
