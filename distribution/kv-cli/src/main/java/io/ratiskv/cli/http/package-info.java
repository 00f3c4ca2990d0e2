/** The data by HTTP, for curl and the page in a browser. It stands on the Java client. */
@NullMarked
package io.ratiskv.cli.http;

import org.jspecify.annotations.NullMarked;
