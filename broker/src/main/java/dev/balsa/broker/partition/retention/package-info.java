/**
 * Retention of data partitions: policies from topic options, record deletion on request and the proposal of control
 * entries. Builds on {@code dev.balsa.broker.replication.retention}.
 */
@NullMarked
package dev.balsa.broker.partition.retention;

import org.jspecify.annotations.NullMarked;
