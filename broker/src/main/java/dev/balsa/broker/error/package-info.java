/**
 * Client-visible error codes and the types that carry them. Services, partitions and the controller depend on this
 * package, never the reverse.
 */
@NullMarked
package dev.balsa.broker.error;

import org.jspecify.annotations.NullMarked;
