package dev.balsa.broker.http;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ListenerConfig;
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
import org.eclipse.jetty.server.Request;

/**
 * Keeps other web sites from using the console or the API through a visitor's browser. Each check returns the reason
 * for a rejection, with a remedy.
 *
 * @param hosts the allowed host names, in lower case
 * @param origins the other origins that may call the API, in lower case
 */
public record OriginGuard(Set<String> hosts, Set<String> origins) {
    /** Browsers do not look up an IP address, so it cannot be rebound. */
    private static final Pattern IP_ADDRESS = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.]+]");

    private static final Pattern PORT = Pattern.compile(":\\d*$");

    public static OriginGuard of(BrokerConfig config) {
        Stream<Endpoint> others = Stream.of(
                        config.get(BrokerKeys.HTTP_LISTENER),
                        Optional.of(config.get(BrokerKeys.PEER_LISTENER)),
                        config.get(BrokerKeys.ADVERTISED_PEER_LISTENER))
                .flatMap(Optional::stream);
        Stream<Endpoint> clients = ListenerConfig.all(config).stream()
                .flatMap(listener -> Stream.of(listener.address(), listener.advertised()));
        Stream<String> listeners = Stream.concat(others, clients).map(Endpoint::host);
        return new OriginGuard(
                Stream.of(Stream.of("localhost"), listeners, config.get(BrokerKeys.HTTP_ALLOWED_HOSTS).stream())
                        .flatMap(names -> names)
                        .map(OriginGuard::lowerCase)
                        .collect(Collectors.toUnmodifiableSet()),
                Set.copyOf(config.get(BrokerKeys.HTTP_ALLOWED_ORIGINS)));
    }

    /** Against DNS rebinding: a foreign name that resolves to this broker would be its own origin to the browser. */
    public Optional<String> checkHost(Request request) {
        String host = PORT.matcher(authority(request)).replaceFirst("");
        return hosts.contains(host) || IP_ADDRESS.matcher(host).matches()
                ? Optional.empty()
                : Optional.of("this broker is not served under the name " + TopicName.quoted(host)
                        + "; use the broker's IP address, or add the name to http.allowed.hosts");
    }

    /**
     * Against cross-site request forgery. Browsers send {@code Sec-Fetch-Site} only to HTTPS and loopback addresses,
     * but {@code Origin} with every POST. A JSON body from another origin also needs a preflight, which only the
     * listed origins are granted.
     */
    Optional<String> checkOrigin(Request request) {
        HttpFields headers = request.getHeaders();
        String site = headers.get("Sec-Fetch-Site");
        String origin = headers.get(HttpHeader.ORIGIN);
        if (origin != null && origins.contains(lowerCase(origin))) {
            return Optional.empty();
        }
        List<String> ownOrigins = List.of("http://" + authority(request), "https://" + authority(request));
        if ((site != null && !site.equals("same-origin") && !site.equals("none"))
                || (origin != null && !ownOrigins.contains(lowerCase(origin)))) {
            return Optional.of("the request comes from another origin; open the console directly, make the proxy"
                    + " pass the Host header unchanged, or add the page's origin to http.allowed.origins");
        }
        return Optional.empty();
    }

    /** HTTP/2 has the authority in place of a {@code Host} header. */
    private static String authority(Request request) {
        String host = request.getHeaders().get(HttpHeader.HOST);
        return lowerCase(
                host != null
                        ? host
                        : Objects.requireNonNullElse(request.getHttpURI().getAuthority(), ""));
    }

    private static String lowerCase(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
