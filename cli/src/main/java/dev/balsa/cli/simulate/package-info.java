/**
 * {@code balsa simulate}: the command line of the deterministic simulator. It needs no cluster; all correctness checks
 * belong in the simulation module.
 */
@NullMarked
package dev.balsa.cli.simulate;

import org.jspecify.annotations.NullMarked;
