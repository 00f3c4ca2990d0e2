/** Administrative operations: membership changes, snapshots, backups, leadership transfer. */
@NullMarked
package io.ratiskv.service.admin;

import org.jspecify.annotations.NullMarked;
