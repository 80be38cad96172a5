/** Searches the records of a topic on the leaders of its partitions. */
@NullMarked
package dev.balsa.broker.api.search;

import org.jspecify.annotations.NullMarked;
