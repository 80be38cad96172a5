/** Assembles the store of one data directory from its parts, and inspects a directory offline. */
@NullMarked
package dev.balsa.log.store;

import org.jspecify.annotations.NullMarked;
