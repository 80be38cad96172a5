/** Fetch, subscribe and offset lookups, on local replicas and through other brokers. */
@NullMarked
package dev.balsa.broker.api.fetch;

import org.jspecify.annotations.NullMarked;
