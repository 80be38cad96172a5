/** Kafka's APIs for coordinators, groups and committed offsets. */
@NullMarked
package dev.balsa.kafka.group;

import org.jspecify.annotations.NullMarked;
