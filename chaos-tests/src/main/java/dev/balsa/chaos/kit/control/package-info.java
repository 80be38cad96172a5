/** Assembles a test cluster, and serves its JSON control API. */
@NullMarked
package dev.balsa.chaos.kit.control;

import org.jspecify.annotations.NullMarked;
