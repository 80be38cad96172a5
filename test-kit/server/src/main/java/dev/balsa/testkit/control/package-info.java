/** Assembles a test cluster, and serves its JSON control API. */
@NullMarked
package dev.balsa.testkit.control;

import org.jspecify.annotations.NullMarked;
