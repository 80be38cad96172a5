/** Transaction requests, the registration of their participants and the delivery of their markers. */
@NullMarked
package dev.balsa.broker.api.transaction;

import org.jspecify.annotations.NullMarked;
