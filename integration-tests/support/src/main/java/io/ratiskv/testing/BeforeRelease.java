package io.ratiskv.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that runs in {@code .ci/before-release} and not in the merge gate, because it takes
 * minutes or needs the programs of a release before the previous one. It overrides {@link Slow}.
 */
@Tag("before-release")
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface BeforeRelease {}
