/** {@code balsa queue ...}: queues, their backlog and their dead letters. */
@NullMarked
package dev.balsa.cli.queue;

import org.jspecify.annotations.NullMarked;
