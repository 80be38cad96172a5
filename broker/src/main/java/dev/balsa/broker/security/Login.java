package dev.balsa.broker.security;

import dev.balsa.broker.access.Principal;

/**
 * An established identity.
 *
 * @param expiresAtMs when a token stops being accepted, in milliseconds since the epoch; {@link #NEVER} for all other
 *     credentials
 */
public record Login(Principal principal, long expiresAtMs) {
    public static final long NEVER = Long.MAX_VALUE;

    static Login of(Principal principal) {
        return new Login(principal, NEVER);
    }
}
