/**
 * Decodes and validates log entries ({@link io.ratiskv.statemachine.core.decode.EntryDecoder}) and
 * their operations ({@link io.ratiskv.statemachine.core.decode.OperationDecoder}). The service
 * checks requests with the same classes.
 */
@NullMarked
package io.ratiskv.statemachine.core.decode;

import org.jspecify.annotations.NullMarked;
