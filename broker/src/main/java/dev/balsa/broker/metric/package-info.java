/** The table of metrics, and the interface of the components that supply them. {@code http.metrics} serves them. */
@NullMarked
package dev.balsa.broker.metric;

import org.jspecify.annotations.NullMarked;
