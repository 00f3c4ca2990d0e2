package io.ratiskv.spring;

import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Defines our {@code cacheManager} after Spring Boot's cache configuration has run, replacing
 * Spring Boot's bean. That configuration also provides the {@code javax.cache.CacheManager}, which
 * Hibernate's second-level cache uses, but only if it finds no Spring cache manager. Keeping Spring
 * Boot's bean instead would silently make shared caches local.
 */
final class JCacheCoexistence implements BeanDefinitionRegistryPostProcessor {
  private static final String NAME = "cacheManager";
  private static final String JCACHE_NAME = "jCacheCacheManager";

  @Override
  public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
    if (registry.containsBeanDefinition(NAME)) {
      String owner = String.valueOf(registry.getBeanDefinition(NAME).getFactoryBeanName());
      if (!owner.startsWith("org.springframework.boot.")) {
        BackOffReport.log("caches", owner + " defines the bean " + NAME);
        return;
      }
      registry.removeBeanDefinition(NAME);
    }
    RootBeanDefinition ours = new RootBeanDefinition();
    ours.setFactoryBeanName(KvFrameworksAutoConfiguration.Caches.class.getName());
    ours.setUniqueFactoryMethodName(NAME);
    ours.setAutowireMode(AutowireCapableBeanFactory.AUTOWIRE_CONSTRUCTOR);
    if (registry.containsBeanDefinition(JCACHE_NAME)) {
      // Hibernate starts after the bean "cacheManager", and then expects its caches to exist.
      ours.setDependsOn(JCACHE_NAME);
    }
    registry.registerBeanDefinition(NAME, ours);
  }
}
