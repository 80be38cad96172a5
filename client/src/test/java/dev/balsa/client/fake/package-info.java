/** Fake brokers with in-memory logs, sequence validation and fault injection. */
@NullMarked
package dev.balsa.client.fake;

import org.jspecify.annotations.NullMarked;
