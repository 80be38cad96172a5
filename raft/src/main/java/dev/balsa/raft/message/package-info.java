/** Immutable Raft messages. Encoding and delivery belong to the transport. */
@NullMarked
package dev.balsa.raft.message;

import org.jspecify.annotations.NullMarked;
