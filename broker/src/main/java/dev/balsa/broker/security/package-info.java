/**
 * TLS for the listeners and between brokers, and the authentication of clients. Access control builds on its results.
 */
@NullMarked
package dev.balsa.broker.security;

import org.jspecify.annotations.NullMarked;
