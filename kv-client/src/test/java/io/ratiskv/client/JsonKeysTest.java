package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ratiskv.json.Jackson3Codec;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** A JSON codec writes some keys differently from values, and a map must ask for that form. */
class JsonKeysTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(1);

  @AutoClose
  private static final KvClient KV =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private static final ZonedDateTime BERLIN =
      ZonedDateTime.parse("2026-05-01T00:30+02:00[Europe/Berlin]");

  @Test
  void aMapFindsAKeyInTheMappersFormEvenThroughAWrappingCodec() {
    Codec<ZonedDateTime> json = Jackson3Codec.of(new JsonMapper(), ZonedDateTime.class);
    for (Codec<ZonedDateTime> keys :
        List.of(json, Codec.of(ZonedDateTime.class, json::encode, json::decode))) {
      String prefix = UUID.randomUUID() + "/";
      String name = prefix + "\"2026-05-01T00:30:00+02:00\"";
      KV.put(name, "\"2026-01-01T00:00:00Z\"");
      KvMap<ZonedDateTime, ZonedDateTime> map = KvMap.of(KV, prefix, keys, json);

      assertThat(map.replace(BERLIN, BERLIN)).isNotNull();
      assertThat(KV.get(name).valueAsString()).contains("[Europe/Berlin]");
      assertThat(map.select().from(BERLIN).count()).isOne();
    }
  }

  sealed interface Account {}

  record Person(String name) implements Account {}

  record Bank() implements Account {}

  @Test
  void keysThatWouldAllBeWrittenAsAnEmptyObjectAreRejected() {
    KvMap<Account, String> map =
        KvMap.of(
            KV, "accounts/", Jackson3Codec.of(new JsonMapper(), Account.class), Codec.strings());

    for (Account key : List.of(new Person("anna"), new Bank())) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> map.set(key, "open"))
          .withMessageContaining("@JsonTypeInfo");
    }
    assertThat(KV.get("accounts/{}").found()).isFalse();
  }

  @Test
  void theCheckOfStoredKeysUsesTheMappersForm() {
    var mapper = JsonMapper.builder().enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS).build();
    KV.put("numbers/1777588200.000000000", "stored");
    KvMap<ZonedDateTime, String> map =
        KvMap.of(KV, "numbers/", Jackson3Codec.of(mapper, ZonedDateTime.class), Codec.strings());
    assertThat(map.get(BERLIN)).isEqualTo("stored");
  }
}
