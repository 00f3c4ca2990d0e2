/** Code shared by all commands: standard streams, exit codes, and parsers for option values. */
@NullMarked
package io.ratiskv.cli.console;

import org.jspecify.annotations.NullMarked;
