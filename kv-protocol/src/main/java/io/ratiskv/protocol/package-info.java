/**
 * The client-server protocol, the log entry format and their shared limits. The protobuf messages
 * are generated into the package {@code v1}.
 */
@NullMarked
package io.ratiskv.protocol;

import org.jspecify.annotations.NullMarked;
