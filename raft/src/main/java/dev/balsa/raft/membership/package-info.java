/** Group configurations (voters and learners) and their encoding. Values only; the core decides when they change. */
@NullMarked
package dev.balsa.raft.membership;

import org.jspecify.annotations.NullMarked;
