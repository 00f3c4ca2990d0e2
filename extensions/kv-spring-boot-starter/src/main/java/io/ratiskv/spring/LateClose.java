package io.ratiskv.spring;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.PriorityOrdered;

/**
 * Closes the singleton clients and embedded members that Spring would close, but after the
 * application's beans, whose executors may still be running tasks. Spring destroys beans in reverse
 * order of their creation, and creates post-processors with a priority first. Thread-safe.
 */
final class LateClose
    implements MergedBeanDefinitionPostProcessor, PriorityOrdered, DisposableBean {
  private final Set<String> names = ConcurrentHashMap.newKeySet();

  /** The beans to close, the newest first. */
  private final Deque<AutoCloseable> open = new ConcurrentLinkedDeque<>();

  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public void postProcessMergedBeanDefinition(RootBeanDefinition bean, Class<?> type, String name) {
    boolean isOurs =
        KvClient.class.isAssignableFrom(type)
            || AsyncKvClient.class.isAssignableFrom(type)
            || type.getName().equals(KvMemberAutoConfiguration.MEMBER_CLASS);
    if (isOurs && bean.isSingleton() && !"".equals(bean.getDestroyMethodName())) {
      // Clearing the destroy method instead could end up in the code that Spring AOT generates.
      bean.registerExternallyManagedDestroyMethod("close");
      names.add(name);
    }
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (names.contains(name) && bean instanceof AutoCloseable closeable) {
      open.push(closeable);
    }
    return bean;
  }

  @Override
  public void destroy() throws Exception {
    for (AutoCloseable bean : open) {
      bean.close();
    }
  }
}
