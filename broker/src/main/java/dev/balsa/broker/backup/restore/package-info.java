/** Restores a backup, or one of its topics, into a running cluster. */
@NullMarked
package dev.balsa.broker.backup.restore;

import org.jspecify.annotations.NullMarked;
