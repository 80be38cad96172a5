/** Principals, SCRAM credentials, ACLs and quotas as plain values, and the rules that evaluate them. */
@NullMarked
package dev.balsa.broker.security.access;

import org.jspecify.annotations.NullMarked;
