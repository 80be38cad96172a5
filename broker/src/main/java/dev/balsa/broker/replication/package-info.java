/**
 * What partitions, coordinators and the controller share to run on Raft groups. The types in this package are their
 * link to the active controller.
 */
@NullMarked
package dev.balsa.broker.replication;

import org.jspecify.annotations.NullMarked;
