package io.ratiskv.cli.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an option, or all options of a class, as settings: {@code --some-name} may also come from
 * the variable {@code KV_SOME_NAME}, or as {@code some-name} from the file that {@code --config}
 * names. The command line takes precedence over the variable, the variable over the file, and the
 * file over the default.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.FIELD, ElementType.TYPE})
public @interface Setting {}
