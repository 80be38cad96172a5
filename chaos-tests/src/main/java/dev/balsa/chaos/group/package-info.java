/** Fault tests for consumer groups: member processes that record their histories, and a checker for those histories. */
@NullMarked
package dev.balsa.chaos.group;

import org.jspecify.annotations.NullMarked;
