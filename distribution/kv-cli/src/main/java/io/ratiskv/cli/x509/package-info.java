/** Issues TLS certificates for evaluation and tests. */
@NullMarked
package io.ratiskv.cli.x509;

import org.jspecify.annotations.NullMarked;
