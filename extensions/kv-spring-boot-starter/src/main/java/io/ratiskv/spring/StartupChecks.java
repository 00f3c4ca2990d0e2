package io.ratiskv.spring;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/**
 * Fails the start of an application whose configuration would be silently ignored. As a
 * post-processor, it runs before any client is created, and even if beans are initialized lazily.
 */
record StartupChecks(Environment environment) implements BeanFactoryPostProcessor {
  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    Assert.state(
        isOn("ratiskv.strict-transactions"),
        "ratiskv.strict-transactions=false is not supported. Remove the setting. In the function"
            + " of a transaction, make each call through tx, or wrap it in tx.outside");
  }

  private boolean isOn(String setting) {
    return Binder.get(environment).bind(setting, Boolean.class).orElse(true);
  }
}
