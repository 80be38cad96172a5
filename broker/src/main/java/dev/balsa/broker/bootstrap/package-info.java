/**
 * Decides under which identity a node takes part: cluster formation for empty directories, rollback detection for
 * formatted ones. See {@code docs/internals/bootstrap.md}. Classes run on the node's thread unless they say otherwise.
 */
@NullMarked
package dev.balsa.broker.bootstrap;

import org.jspecify.annotations.NullMarked;
