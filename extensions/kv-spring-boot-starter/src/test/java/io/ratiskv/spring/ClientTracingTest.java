package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.ratiskv.client.KvClient;
import io.ratiskv.micrometer.MicrometerCallTracer;
import io.ratiskv.protocol.FreePorts;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

class ClientTracingTest {
  static class Application {
    final List<String> observed = new ArrayList<>();

    @Bean
    ObservationRegistry registry(KvClient kv) {
      ObservationRegistry registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(context -> true)
          .observationPredicate((name, context) -> {
            observed.add(name);
            var _ = kv.async().get("untraced/" + name);
            return true;
          });
      return registry;
    }

    @Bean
    InitializingBean warmUp(KvClient kv, ObservationRegistry registry) {
      return () ->
          Observation.createNotStarted("startup", registry)
              .observe(() -> {
                var _ = kv.async().get("key");
              });
    }
  }

  @Test
  void aRegistryThatUsesTheClientTracesEachCallOnceEvenDuringStartup() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(KvAutoConfiguration.class))
        .withUserConfiguration(Application.class)
        .withPropertyValues(
            "ratiskv.endpoints=127.0.0.1:" + FreePorts.next(1).get(0), "ratiskv.timeout=100ms")
        .run(context ->
            assertThat(context.getBean(Application.class).observed)
                .containsExactly("startup", MicrometerCallTracer.NAME));
  }
}
