/**
 * Group commit: batches the requests of all clients into log entries, submits them to Raft, and
 * sends the responses.
 */
@NullMarked
package io.ratiskv.service.commit;

import org.jspecify.annotations.NullMarked;
