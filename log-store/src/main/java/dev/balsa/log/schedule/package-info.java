/** Shares a broker's disks and processors between acknowledged writes and background work. */
@NullMarked
package dev.balsa.log.schedule;

import org.jspecify.annotations.NullMarked;
