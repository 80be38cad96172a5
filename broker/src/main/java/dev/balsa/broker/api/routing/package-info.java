/** Finds the partition leader, coordinator or controller that serves a request, and creates missing topics. */
@NullMarked
package dev.balsa.broker.api.routing;

import org.jspecify.annotations.NullMarked;
