/** The admin requests for topics, partitions, configurations and ACLs. */
@NullMarked
package dev.balsa.kafka.admin;

import org.jspecify.annotations.NullMarked;
