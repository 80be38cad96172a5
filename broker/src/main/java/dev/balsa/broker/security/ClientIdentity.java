package dev.balsa.broker.security;

import dev.balsa.broker.security.access.Principal;

/** The client for which a broker serves a request. A broker that forwards the request passes these values on. */
public interface ClientIdentity {
    /** The identity that the listener established for the client. */
    Principal principal();

    /** The client's IP address, which ACLs can restrict; empty if unknown. */
    String clientHost();

    /** The name that the client gives itself, which selects quotas. Untrusted text; empty if it sent none. */
    default String clientId() {
        return "";
    }
}
