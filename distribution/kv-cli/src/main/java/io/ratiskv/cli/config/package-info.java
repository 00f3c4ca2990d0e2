/**
 * Settings: options that may also come from the environment or a file, under the same name. {@link
 * io.ratiskv.cli.config.Setting} marks an option as a setting.
 */
@NullMarked
package io.ratiskv.cli.config;

import org.jspecify.annotations.NullMarked;
