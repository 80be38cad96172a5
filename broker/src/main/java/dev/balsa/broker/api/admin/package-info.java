/** Requests that describe or change topics, users, brokers and the cluster. */
@NullMarked
package dev.balsa.broker.api.admin;

import org.jspecify.annotations.NullMarked;
