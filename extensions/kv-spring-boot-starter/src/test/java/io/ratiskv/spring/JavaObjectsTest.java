package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.net.URI;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.oauth2.core.oidc.OidcIdToken;
import org.springframework.security.oauth2.core.oidc.user.DefaultOidcUser;
import org.springframework.util.LinkedCaseInsensitiveMap;
import org.springframework.util.comparator.BooleanComparator;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.web.servlet.FlashMap;

class JavaObjectsTest {
  private final JavaObjects defaults = new JavaObjects(List.of(), null);
  private final JavaObjects trusting = new JavaObjects(List.of("io.ratiskv"), null);

  static final class PriceV1 implements Serializable {
    private static final long serialVersionUID = 1;
    Integer cents = 5;
  }

  static final class PriceV2 implements Serializable {
    private static final long serialVersionUID = 1;
    Long cents;
  }

  static List<Object> ordinaryObjects() throws IOException {
    BeanPropertyBindingResult errors = new BeanPropertyBindingResult("form", "form");
    errors.reject("invalid");
    FlashMap flash = new FlashMap().addTargetRequestParam("page", "1");
    flash.put("errors", errors);
    Map<String, Object> claims = Map.of("sub", "anna", "iss", URI.create("file:/issuer").toURL());
    return List.of(
        flash,
        new DefaultOidcUser(List.of(), new OidcIdToken("t", Instant.EPOCH, Instant.MAX, claims)),
        new BadCredentialsException("no", new IOException()),
        new PageImpl<>(List.of("a"), PageRequest.of(0, 5, Sort.by("name")), 1),
        new LinkedCaseInsensitiveMap<>(),
        new Timestamp(0),
        TimeZone.getTimeZone("Europe/Paris"));
  }

  @ParameterizedTest
  @MethodSource("ordinaryObjects")
  void commonSpringObjectsAreTrustedByDefault(Object object) {
    assertThat(defaults.read(defaults.write(object))).hasSameClassAs(object);
  }

  @Test
  void untrustedClassesAndProxiesAreNeitherWrittenNorRead() {
    assertThatThrownBy(() -> defaults.write(List.of(new PriceV1())))
        .hasMessageContainingAll("PriceV1", "ratiskv.trusted-packages");
    assertThat(defaults.read(trusting.write(new PriceV1()))).isNull();
    assertThatThrownBy(() -> defaults.write(new Object()))
        .hasMessageContainingAll("java.lang.Object", "Serializable", "transient");
    assertThatThrownBy(() -> defaults.write(new ProxyFactory(new ArrayList<>()).getProxy()))
        .hasMessageContaining("is not trusted");
  }

  @Test
  void anObjectWhoseFieldTypeChangedIsTreatedAsAbsent() {
    String stored = new String(trusting.write(new PriceV1()), ISO_8859_1);
    assertThat(trusting.read(stored.replace("PriceV1", "PriceV2").getBytes(ISO_8859_1))).isNull();
  }

  static final class SearchV1 implements Serializable {
    private static final long serialVersionUID = 1;
    Sort sort = Sort.by("name");
  }

  static final class SearchV2 implements Serializable {
    private static final long serialVersionUID = 1;
  }

  @Test
  void aRemovedFieldIsIgnoredEvenIfItsSpringClassIsGone() {
    String stored = new String(trusting.write(new SearchV1()), ISO_8859_1);
    String next = stored.replace("SearchV1", "SearchV2").replace("domain.Sort", "domain.Gone");
    assertThat(trusting.read(next.getBytes(ISO_8859_1))).isInstanceOf(SearchV2.class);
  }

  @Test
  void aSpringClassOfAnotherVersionIsReadOnlyIfItIsTrusted() {
    byte[] trusted = ofAnotherVersion(new LinkedCaseInsensitiveMap<>());
    assertThat(defaults.read(trusted)).isInstanceOf(LinkedCaseInsensitiveMap.class);

    byte[] untrusted = ofAnotherVersion(BooleanComparator.TRUE_LOW);
    assertThat(new JavaObjects(List.of("org.springframework"), null).read(untrusted)).isNotNull();
    assertThat(defaults.read(untrusted)).isNull();
  }

  @Test
  void aSpringClassOfAnotherVersionIsNotReadIfAnUnknownFieldHasChanged() {
    String stored = new String(ofAnotherVersion(new LinkedCaseInsensitiveMap<>()), ISO_8859_1);
    assertThat(defaults.read(stored.replace("targetMap", "formerMap").getBytes(ISO_8859_1)))
        .isNull();
  }

  /** Serializes an object, and changes the {@code serialVersionUID} after its class's name. */
  private static byte[] ofAnotherVersion(Object object) {
    byte[] bytes = new JavaObjects(List.of("org.springframework"), null).write(object);
    String name = object.getClass().getName();
    bytes[new String(bytes, ISO_8859_1).indexOf(name) + name.length()]++;
    return bytes;
  }

  @Test
  void serializedObjectsAreBoundedInDepthAndSize() {
    Object nested = "core";
    for (int i = 0; i < 401; i++) {
      nested = new Object[] {nested};
    }
    Object deep = nested;
    assertThatThrownBy(() -> defaults.write(deep)).hasMessageContaining("levels of nesting");
    assertThatThrownBy(() -> defaults.write(new byte[5 << 20]))
        .hasMessageContaining("array elements");
  }

  @Test
  void theJvmWideDeserializationFilterStillApplies() throws IOException {
    byte[] bytes = defaults.write(new Timestamp(0));
    ObjectInputFilter jvm = ObjectInputFilter.Config.createFilter("!java.sql.*");
    try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
      in.setObjectInputFilter(new TrustedClasses(List.of()).forStream(jvm));
      assertThatThrownBy(in::readObject).rootCause().hasMessageContaining("jdk.serialFilter");
    }
  }
}
