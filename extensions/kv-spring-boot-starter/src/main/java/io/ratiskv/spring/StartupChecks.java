package io.ratiskv.spring;

import static io.ratiskv.spring.KvMemberAutoConfiguration.MEMBER_CLASS;
import static org.springframework.beans.factory.BeanFactoryUtils.beanNamesForTypeIncludingAncestors;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * Fails the start of an application whose configuration would be silently ignored. As a
 * post-processor, it runs before any client is created, and even if beans are initialized lazily.
 * Unlike a condition, it also runs at the start of an application that was built with Spring AOT.
 */
record StartupChecks(Environment environment) implements BeanFactoryPostProcessor {
  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    Assert.state(
        isOn("ratiskv.strict-transactions"),
        "ratiskv.strict-transactions=false is not supported. Remove the setting. In the function"
            + " of a transaction, make each call through tx, or wrap it in tx.outside");
    if (environment.containsProperty("ratiskv.member.id") && isOn("ratiskv.member.enabled")) {
      requireMember(beans);
    }
  }

  private boolean isOn(String setting) {
    return Binder.get(environment).bind(setting, Boolean.class).orElse(true);
  }

  private static void requireMember(ConfigurableListableBeanFactory beans) {
    ClassLoader loader = beans.getBeanClassLoader();
    Assert.state(
        ClassUtils.isPresent(MEMBER_CLASS, loader),
        "ratiskv.member.id needs the dependency io.ratiskv:kv-embedded");
    Class<?> member = ClassUtils.resolveClassName(MEMBER_CLASS, loader);
    Assert.state(
        beanNamesForTypeIncludingAncestors(beans, member, true, false).length > 0,
        "ratiskv.member.id is set, but the application has no embedded member. With Spring AOT,"
            + " set ratiskv.member.id at build time too. To run only a client, set"
            + " ratiskv.member.enabled=false");
  }
}
