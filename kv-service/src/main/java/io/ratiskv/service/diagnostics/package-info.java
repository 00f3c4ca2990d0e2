/**
 * What an operator can observe at the leader: its clients, their load, and the holders of leases.
 * None of it is replicated, and none of it affects a request.
 */
@NullMarked
package io.ratiskv.service.diagnostics;

import org.jspecify.annotations.NullMarked;
