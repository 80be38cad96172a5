/** The Produce request. */
@NullMarked
package dev.balsa.kafka.produce;

import org.jspecify.annotations.NullMarked;
