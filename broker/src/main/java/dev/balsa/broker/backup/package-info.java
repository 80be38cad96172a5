/** Backups and restores: the jobs of the active controller, and each broker's part in them. */
@NullMarked
package dev.balsa.broker.backup;

import org.jspecify.annotations.NullMarked;
