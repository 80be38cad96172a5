/** {@code balsa partition ...}: reassignment and leadership transfer. */
@NullMarked
package dev.balsa.cli.partition;

import org.jspecify.annotations.NullMarked;
