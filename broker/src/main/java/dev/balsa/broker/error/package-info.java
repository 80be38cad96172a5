/**
 * The types that carry an error reason to a client. Services, partitions and the controller depend on this package,
 * never the reverse.
 */
@NullMarked
package dev.balsa.broker.error;

import org.jspecify.annotations.NullMarked;
