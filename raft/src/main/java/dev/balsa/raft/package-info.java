/**
 * Group and replica identifiers shared by all Raft packages. Must not depend on protocol, storage or transport code.
 */
@NullMarked
package dev.balsa.raft;

import org.jspecify.annotations.NullMarked;
