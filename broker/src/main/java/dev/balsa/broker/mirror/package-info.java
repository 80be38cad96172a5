/**
 * The brokers' part of mirroring: read-only topics that a mirror process fills, the import of group positions, the
 * promotion, and the process's reports. See {@code docs/internals/mirror-topics.md}.
 */
@NullMarked
package dev.balsa.broker.mirror;

import org.jspecify.annotations.NullMarked;
