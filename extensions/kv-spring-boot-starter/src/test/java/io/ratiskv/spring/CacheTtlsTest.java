package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

class CacheTtlsTest {
  private static final String TTL = "ratiskv.cache.times-to-live";

  private static CacheTtls read(Map<String, Object> variables, Map<String, Object> file) {
    MockEnvironment environment = new MockEnvironment();
    environment
        .getPropertySources()
        .addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
    environment.getPropertySources().addLast(new MapPropertySource("file", file));
    return new CacheTtls(
        Binder.get(environment).bindOrCreate("ratiskv.cache", KvFrameworkProperties.Cache.class),
        environment);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "prices",
        "exchange.rates",
        "user:profile",
        "byId",
        "by_id",
        "a/b",
        "my cache",
        "größe",
        "价格",
        "7",
        "*"
      })
  void aCacheGetsItsTtlWhateverItsName(String name) {
    for (String form : new String[] {".%s", "[%s]", ".[%s]"}) {
      CacheTtls ttls = read(Map.of(), Map.of(TTL + form.formatted(name), "5s"));
      assertThat(ttls.of(name)).hasSeconds(5);
      assertThat(ttls.of("other")).hasMinutes(10);
    }
  }

  @Test
  void cachesWithSimilarNamesKeepTheirOwnTtls() {
    CacheTtls ttls =
        read(
            Map.of(),
            Map.of(
                TTL + ".user",
                "1s",
                TTL + ".user.names",
                "2s",
                TTL + ".userNames",
                "3s",
                TTL + ".user-names",
                "4s",
                "ratiskv.cache.time-to-live",
                "5s"));
    assertThat(ttls.of("user")).hasSeconds(1);
    assertThat(ttls.of("user.names")).hasSeconds(2);
    assertThat(ttls.of("userNames")).hasSeconds(3);
    assertThat(ttls.of("user-names")).hasSeconds(4);
    assertThat(ttls.of("user_names")).hasSeconds(5);
  }

  @Test
  void aTtlWithoutTheNameOfACacheIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(Map.of(), Map.of(TTL, "5s")))
        .withMessageContaining("time-to-live");
  }

  @Test
  void anEnvironmentVariableOverridesTheFileAndIgnoresCaseAndPunctuation() {
    CacheTtls ttls =
        read(
            Map.of("RATISKV_CACHE_TIMESTOLIVE_EXCHANGE_RATES", "5s"),
            Map.of(
                TTL + ".exchangeRates", "${unset}", TTL + ".prices", "${short}", "short", 2_000));
    assertThat(ttls.of("exchangeRates")).hasSeconds(5);
    assertThat(ttls.of("exchange.rates")).hasSeconds(5);
    assertThat(ttls.of("prices")).hasSeconds(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "-1s", "soon", "40000d"})
  void anInvalidTtlIsRejectedWithItsSetting(String ttl) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(Map.of(), Map.of(TTL + ".exchange.rates", ttl)))
        .withMessageContainingAll(TTL + ".exchange.rates", ttl);
  }
}
