/** Running a server: its options, its log, its end; and how one whose data is lost rejoins. */
@NullMarked
package io.ratiskv.cli.server;

import org.jspecify.annotations.NullMarked;
