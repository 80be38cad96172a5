/**
 * Clusters of real broker processes with fault injection, for JUnit Jupiter tests of applications that use Balsa. The
 * application provides JUnit, so no other package may depend on it.
 */
@NullMarked
package dev.balsa.chaos.junit;

import org.jspecify.annotations.NullMarked;
