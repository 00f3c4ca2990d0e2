/** The client-facing gRPC service around one Ratis server. */
@NullMarked
package io.ratiskv.service;

import org.jspecify.annotations.NullMarked;
