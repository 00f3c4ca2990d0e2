/** What all commands share: the surroundings of a process, exit codes, and how values are typed. */
@NullMarked
package io.ratiskv.cli.console;

import org.jspecify.annotations.NullMarked;
