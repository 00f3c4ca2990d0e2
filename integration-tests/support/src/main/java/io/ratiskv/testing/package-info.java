/** Test levels, seeds and failure logs, for the tests of all modules. */
package io.ratiskv.testing;
