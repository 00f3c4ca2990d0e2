package io.ratiskv.spring;

import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Fails the start on an older Spring Boot, where features such as the health indicator would be
 * silently missing. It runs before Spring loads a configuration class, which could fail less
 * clearly.
 */
final class BootVersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final int OLDEST_MAJOR = 4;

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    check(SpringBootVersion.getVersion());
  }

  static void check(String version) {
    if (Integer.parseInt(version, 0, version.indexOf('.'), 10) < OLDEST_MAJOR) {
      throw new IllegalStateException(
          ("kv-spring-boot-starter needs Spring Boot %d or later, got %s. Upgrade Spring Boot, or"
                  + " replace the starter with io.ratiskv:kv-client and define a KvClient bean")
              .formatted(OLDEST_MAJOR, version));
    }
  }
}
