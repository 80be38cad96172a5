/**
 * Runs many Raft cores on a few event loops and defines their clock, storage and transport interfaces. Contains no
 * protocol rules. The other Raft packages must not depend on it.
 */
@NullMarked
package dev.balsa.raft.runtime;

import org.jspecify.annotations.NullMarked;
