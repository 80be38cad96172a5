/** Tests that acknowledged records survive kills, power cuts and disk faults. */
@NullMarked
package dev.balsa.system.durability;

import org.jspecify.annotations.NullMarked;
