package dev.balsa.broker.api.access;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;

/** What a broker does with a request that the ACLs do not allow. */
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
