/** Local development clusters ({@code kv dev}) and the load generator ({@code kv bench}). */
@NullMarked
package io.ratiskv.cli.dev;

import org.jspecify.annotations.NullMarked;
