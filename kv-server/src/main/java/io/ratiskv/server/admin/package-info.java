/** Administrative operations: membership changes, snapshots, backups, leadership transfer. */
@NullMarked
package io.ratiskv.server.admin;

import org.jspecify.annotations.NullMarked;
