/**
 * Runs a member of a cluster inside an application. Start with {@link
 * io.ratiskv.embedded.KvMember}.
 */
@NullMarked
package io.ratiskv.embedded;

import org.jspecify.annotations.NullMarked;
