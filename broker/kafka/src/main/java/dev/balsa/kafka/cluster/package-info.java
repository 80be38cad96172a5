/** The requests with which a client discovers API versions, brokers, topics and leaders. */
@NullMarked
package dev.balsa.kafka.cluster;

import org.jspecify.annotations.NullMarked;
