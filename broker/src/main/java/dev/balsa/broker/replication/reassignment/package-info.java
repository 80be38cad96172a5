/**
 * Executes reassignments on the group leader, one membership change at a time. The controller chooses the target;
 * healthy voters are removed only after all target replicas vote.
 */
@NullMarked
package dev.balsa.broker.replication.reassignment;

import org.jspecify.annotations.NullMarked;
