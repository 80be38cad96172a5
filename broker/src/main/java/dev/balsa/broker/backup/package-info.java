/**
 * Backups and restores, and the scrub and garbage collection of the object store: the jobs of the active controller,
 * and each broker's part in them.
 *
 * <p>{@code partition} captures and rebuilds single replicas, and {@code restore} runs a restore. The design is in
 * {@code docs/internals/backup.md}.
 */
@NullMarked
package dev.balsa.broker.backup;

import org.jspecify.annotations.NullMarked;
