/** Consumer group fault tests: member processes that record their histories, and a checker for those histories. */
@NullMarked
package dev.balsa.system.group;

import org.jspecify.annotations.NullMarked;
