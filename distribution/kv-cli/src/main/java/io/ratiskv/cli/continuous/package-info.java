/**
 * Continuous backups: a directory of full backups and copied log entries. {@link
 * io.ratiskv.cli.continuous.ContinuousBackup} writes it, and {@link
 * io.ratiskv.cli.continuous.BackupReplay} rebuilds past states from it. {@code
 * docs/internals/formats.md} specifies the files.
 */
@NullMarked
package io.ratiskv.cli.continuous;

import org.jspecify.annotations.NullMarked;
