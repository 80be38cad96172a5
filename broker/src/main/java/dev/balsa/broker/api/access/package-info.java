/** Checks the ACLs and quotas of a request, and again when they change during a stream. */
@NullMarked
package dev.balsa.broker.api.access;

import org.jspecify.annotations.NullMarked;
