package dev.balsa.broker.http;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.net.Endpoint;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * Keeps other web sites from using the console or the API through a visitor's browser. Each check returns the reason
 * for a rejection, with a remedy.
 *
 * @param hosts the allowed host names, in lower case
 */
public record OriginGuard(Set<String> hosts) {
    /** Browsers do not look up an IP address, so it cannot be rebound. */
    private static final Pattern IP_ADDRESS = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.]+]");

    private static final Pattern PORT = Pattern.compile(":\\d*$");

    public static OriginGuard of(BrokerConfig config) {
        Stream<String> listeners = Stream.of(
                        config.get(BrokerKeys.HTTP_LISTENER),
                        Optional.of(config.get(BrokerKeys.LISTENER)),
                        Optional.of(config.get(BrokerKeys.PEER_LISTENER)),
                        config.get(BrokerKeys.ADVERTISED_LISTENER),
                        config.get(BrokerKeys.ADVERTISED_PEER_LISTENER))
                .flatMap(Optional::stream)
                .map(Endpoint::host);
        return new OriginGuard(
                Stream.of(Stream.of("localhost"), listeners, config.get(BrokerKeys.HTTP_ALLOWED_HOSTS).stream())
                        .flatMap(names -> names)
                        .map(OriginGuard::lowerCase)
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /** Against DNS rebinding: a foreign name that resolves to this broker would be its own origin to the browser. */
    public Optional<String> checkHost(HttpFields headers) {
        String host = PORT.matcher(authority(headers)).replaceFirst("");
        return hosts.contains(host) || IP_ADDRESS.matcher(host).matches()
                ? Optional.empty()
                : Optional.of("this broker is not served under the name " + TopicName.quoted(host)
                        + "; use the broker's IP address, or add the name to http.allowed.hosts");
    }

    /**
     * Against cross-site request forgery. Browsers send {@code Sec-Fetch-Site} only to HTTPS and loopback addresses,
     * but {@code Origin} with every POST. A JSON body from another origin also needs a preflight, which is never
     * granted.
     */
    public Optional<String> checkOrigin(HttpFields headers) {
        String site = headers.get("Sec-Fetch-Site");
        String origin = headers.get(HttpHeader.ORIGIN);
        List<String> ownOrigins = List.of("http://" + authority(headers), "https://" + authority(headers));
        if ((site != null && !site.equals("same-origin") && !site.equals("none"))
                || (origin != null && !ownOrigins.contains(lowerCase(origin)))) {
            return Optional.of("the request comes from another origin; open the console directly, or make the proxy"
                    + " pass the Host header unchanged");
        }
        return Optional.empty();
    }

    private static String authority(HttpFields headers) {
        return lowerCase(Objects.requireNonNullElse(headers.get(HttpHeader.HOST), ""));
    }

    private static String lowerCase(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
