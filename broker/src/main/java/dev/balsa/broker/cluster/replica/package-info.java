/**
 * The replicas on this broker's disks. Creates, starts and deletes them to match the committed metadata, monitors the
 * disks, and repairs corrupt ranges from other replicas. Makes no placement decisions.
 */
@NullMarked
package dev.balsa.broker.cluster.replica;

import org.jspecify.annotations.NullMarked;
