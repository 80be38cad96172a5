package dev.balsa.common.net;

import io.grpc.Metadata;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The encryption and credentials of outbound channels.
 *
 * @param tls null for plaintext
 * @param authorization supplies the {@link #AUTHORIZATION} header of each call, on any thread; null for none
 */
public record ChannelSecurity(
        @Nullable SslContext tls, @Nullable Supplier<String> authorization) {
    public static final ChannelSecurity PLAINTEXT = new ChannelSecurity(null, null);

    /** Carries {@code Basic} (RFC 7617) or {@code Bearer} (RFC 6750) credentials. */
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    public boolean isEncrypted() {
        return tls != null;
    }
}
