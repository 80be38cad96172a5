/** Consumer group fault tests and tests of their checker. */
@NullMarked
package dev.balsa.chaos.group;

import org.jspecify.annotations.NullMarked;
