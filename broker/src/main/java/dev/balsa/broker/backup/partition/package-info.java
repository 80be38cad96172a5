/** Uploads captured partitions to the object store, and turns them into logs again. */
@NullMarked
package dev.balsa.broker.backup.partition;

import org.jspecify.annotations.NullMarked;
