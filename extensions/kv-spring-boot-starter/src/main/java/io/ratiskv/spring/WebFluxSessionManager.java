package io.ratiskv.spring;

import static org.springframework.web.server.adapter.WebHttpHandlerBuilder.WEB_SESSION_MANAGER_BEAN_NAME;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.session.web.server.session.SpringSessionWebSessionStore;
import org.springframework.web.server.session.DefaultWebSessionManager;
import org.springframework.web.server.session.InMemoryWebSessionStore;
import org.springframework.web.server.session.WebSessionIdResolver;
import org.springframework.web.server.session.WebSessionManager;

/** Connects WebFlux to the {@link KvReactiveSessionRepository}. */
final class WebFluxSessionManager {
  private static final Logger LOG = LoggerFactory.getLogger(WebFluxSessionManager.class);

  @Bean(WEB_SESSION_MANAGER_BEAN_NAME)
  @ConditionalOnMissingBean(name = WEB_SESSION_MANAGER_BEAN_NAME)
  WebSessionManager webSessionManager(
      KvReactiveSessionRepository sessions, ObjectProvider<WebSessionIdResolver> cookies) {
    DefaultWebSessionManager manager = new DefaultWebSessionManager();
    manager.setSessionStore(new SpringSessionWebSessionStore<>(sessions));
    cookies.ifAvailable(manager::setSessionIdResolver);
    return manager;
  }

  /**
   * Replaces the in-memory store of Spring Boot's default session manager. That manager is defined
   * by an early auto-configuration. Running before it would also order the starter's other features
   * before the providers that they must back off from.
   */
  @Bean
  SmartInitializingSingleton ratiskvWebSessionStore(
      KvReactiveSessionRepository sessions, BeanFactory beans) {
    return () -> {
      if (beans.getBean(WEB_SESSION_MANAGER_BEAN_NAME) instanceof DefaultWebSessionManager manager
          && manager.getSessionStore() instanceof InMemoryWebSessionStore store) {
        if (store.getClass().getName().startsWith("org.springframework.boot.")) {
          manager.setSessionStore(new SpringSessionWebSessionStore<>(sessions));
        } else {
          LOG.warn(
              "Web sessions stay in memory, because the application defines the bean {}. Remove"
                  + " it, or give it a SpringSessionWebSessionStore with the bean"
                  + " sessionRepository",
              WEB_SESSION_MANAGER_BEAN_NAME);
        }
      }
    };
  }
}
