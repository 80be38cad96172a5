/** The clients of every language under network faults. */
@NullMarked
package dev.balsa.system.network;

import org.jspecify.annotations.NullMarked;
