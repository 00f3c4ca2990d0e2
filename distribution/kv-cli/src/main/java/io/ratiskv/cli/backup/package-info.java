/** Backups, and what is in data folders without a server: backup, restore, offline. */
@NullMarked
package io.ratiskv.cli.backup;

import org.jspecify.annotations.NullMarked;
