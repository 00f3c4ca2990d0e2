/** Who is in a cluster, and how it is: the commands of its operators. */
@NullMarked
package io.ratiskv.cli.cluster;

import org.jspecify.annotations.NullMarked;
