package io.ratiskv.spring;

import io.ratiskv.testkit.TestCluster;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/** Starts the cluster of {@link AutoConfigureKvCluster}, before any bean is created. */
final class TestClusterRegistrar implements ImportBeanDefinitionRegistrar {
  static final String BEAN = "ratiskvTestCluster";

  private final ConfigurableEnvironment environment;
  private final DefaultListableBeanFactory beans;

  TestClusterRegistrar(Environment environment, BeanFactory beans) {
    this.environment = (ConfigurableEnvironment) environment;
    this.beans = (DefaultListableBeanFactory) beans;
    Assert.state(
        ClassUtils.isPresent("io.ratiskv.testkit.TestCluster", this.beans.getBeanClassLoader()),
        "@AutoConfigureKvCluster needs the test dependency io.ratiskv:kv-testkit");
    if (!this.beans.containsSingleton(BEAN)) {
      start();
    }
  }

  /** Starts the cluster during configuration parsing, so that conditions see its properties. */
  private void start() {
    TestCluster cluster =
        TestCluster.start(environment.getProperty("ratiskv.testkit.engine", "memory"));
    beans.registerSingleton(BEAN, cluster);
    // Beans are destroyed in reverse order, so the cluster outlives its clients.
    beans.registerDisposableBean(BEAN, cluster::close);
    Map<String, Object> properties =
        Map.of(
            "ratiskv.endpoints",
            String.join(",", cluster.endpoints()),
            "ratiskv.cluster",
            TestCluster.NAME,
            "ratiskv.member.enabled",
            "false");
    environment.getPropertySources().addFirst(new MapPropertySource(BEAN, properties));
    ConfigurationPropertiesBindHandlerAdvisor withoutTls = WithoutTls::new;
    beans.registerSingleton(BEAN + "WithoutTls", withoutTls);
  }

  /** Ignores the TLS settings. A property source can override a setting, but not remove it. */
  private static final class WithoutTls extends AbstractBindHandler {
    private static final ConfigurationPropertyName TLS =
        ConfigurationPropertyName.of("ratiskv.tls");

    WithoutTls(BindHandler parent) {
      super(parent);
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(
        ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
      return name.equals(TLS) ? null : super.onStart(name, target, context);
    }
  }
}
