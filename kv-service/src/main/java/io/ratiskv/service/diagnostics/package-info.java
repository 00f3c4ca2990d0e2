/**
 * What an operator can observe at the leader: its clients, their load, and the holders of leases.
 * None of it is replicated, or changes the result of a request. It can delay requests: during a
 * load sample, every batch is decoded and counted under one lock, and no entry is applied during
 * each short step of a listing of the leased keys.
 */
@NullMarked
package io.ratiskv.service.diagnostics;

import org.jspecify.annotations.NullMarked;
