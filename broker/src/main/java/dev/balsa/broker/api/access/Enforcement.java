package dev.balsa.broker.api.access;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;

/** The ACL enforcement mode, which applies to a request that no ACL allows. */
public enum Enforcement {
    /** Serves it, without consulting the ACLs. */
    OFF,
    /** Serves it, and writes it to the audit log. */
    LOG_ONLY,
    /** Rejects it. */
    ON;

    public static Enforcement of(BrokerConfig config) {
        if (config.get(BrokerKeys.AUTHORIZATION_LOG_ONLY)) {
            return LOG_ONLY;
        }
        return config.get(BrokerKeys.AUTHORIZATION_ENABLE) ? ON : OFF;
    }
}
