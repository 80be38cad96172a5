package dev.balsa.client.net;

import dev.balsa.client.config.ConfigException;
import dev.balsa.common.net.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;

/** Validates the addresses that a client connects to first. */
public final class BootstrapServers {
    private BootstrapServers() {}

    /** @throws ConfigException naming the first entry that is not host:port */
    public static List<String> checkAll(String option, List<String> endpoints) {
        for (String endpoint : endpoints) {
            try {
                if (Endpoint.parse(endpoint).port() == 0) {
                    throw new IllegalArgumentException("'" + endpoint + "' needs a port from 1 to 65535");
                }
            } catch (IllegalArgumentException e) {
                throw new ConfigException("option " + option + ": " + e.getMessage());
            }
        }
        return endpoints;
    }

    /**
     * Checks that at least one host resolves. The others only cause warnings, since they may appear later.
     *
     * @param resolves tests whether a host name resolves
     * @throws ConfigException if no host resolves
     */
    public static void requireAnyResolvable(
            String option, List<String> endpoints, Predicate<String> resolves, Logger log) {
        List<String> unknown = endpoints.stream()
                .filter(endpoint -> !resolves.test(Endpoint.parse(endpoint).host()))
                .toList();
        if (unknown.size() == endpoints.size()) {
            throw new ConfigException(
                    "option " + option + ": no host of " + String.join(", ", endpoints) + " can be resolved");
        }
        unknown.forEach(endpoint -> log.warn("{}: cannot currently resolve {}", option, endpoint));
    }

    /** Performs a blocking DNS lookup. */
    public static boolean isResolvable(String host) {
        try {
            return InetAddress.getAllByName(host).length > 0;
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
