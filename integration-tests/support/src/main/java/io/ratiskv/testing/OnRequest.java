package io.ratiskv.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that is in no test level, because it depends on chance or runs for as long as the
 * developer asks. {@code -DexcludedGroups=} allows it to run.
 */
@Tag("on-request")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface OnRequest {}
