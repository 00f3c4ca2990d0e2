package io.ratiskv.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/**
 * Runs a {@code @SpringBootTest} against a three-server cluster in the test's JVM. The cluster
 * lives as long as the application context, so test classes that share a context share it too. The
 * test can inject it as a {@code TestCluster}. An embedded member is not started, and {@code
 * ratiskv.tls} is ignored.
 *
 * <p>Requires the test dependency {@code io.ratiskv:kv-testkit}. The property {@code
 * ratiskv.testkit.engine} selects the storage engine: {@code memory} (the default) or {@code
 * rocksdb}.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@Import(TestClusterRegistrar.class)
public @interface AutoConfigureKvCluster {}
