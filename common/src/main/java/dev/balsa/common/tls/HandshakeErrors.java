package dev.balsa.common.tls;

import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Tells TLS failures that a retry cannot fix from lost connections, which gRPC reports with the same status. */
public final class HandshakeErrors {
    /** The description of a handshake with a plaintext port. */
    public static final String NO_TLS = "the broker does not use TLS on this port";

    private static final int MAX_DEPTH = 12;

    /** The alerts of RFC 8446 that stem from configuration. Others report a shutdown, overload or corruption. */
    private static final Pattern PERMANENT_ALERT = Pattern.compile(
            "alert.*(certificate|unknown_ca|handshake_failure|protocol_version|insufficient_security|application_protocol)");

    private HandshakeErrors() {}

    /** Describes the failure from the connecting side; null if it is not a permanent TLS failure. */
    public static @Nullable String describe(@Nullable Throwable error) {
        if (find(error, NotSslRecordException.class) != null) {
            return NO_TLS;
        }
        CertificateException rejected = find(error, CertificateException.class);
        if (rejected != null) {
            return "the broker's certificate " + describeCertificate(rejected);
        }
        for (Throwable cause : causes(error)) {
            String message = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
            if (cause instanceof SSLException
                    && PERMANENT_ALERT.matcher(message).find()) {
                return "the broker rejected the TLS handshake: " + cause.getMessage();
            }
        }
        return null;
    }

    /** Completes a sentence that begins with "the certificate". */
    public static String describeCertificate(CertificateException error) {
        CertificateExpiredException expired = find(error, CertificateExpiredException.class);
        if (expired != null) {
            return "has expired (" + expired.getMessage() + ")";
        }
        CertificateNotYetValidException early = find(error, CertificateNotYetValidException.class);
        if (early != null) {
            return "is not valid yet (" + early.getMessage() + ")";
        }
        CertPathValidatorException invalid = find(error, CertPathValidatorException.class);
        if (invalid != null || find(error, CertPathBuilderException.class) != null) {
            return "is not signed by a trusted CA" + (invalid == null ? "" : " (" + invalid.getMessage() + ")");
        }
        String message = String.valueOf(error.getMessage());
        return isForAnotherHost(error) ? "is for another host (" + message + ")" : "is not accepted: " + message;
    }

    public static boolean isForAnotherHost(CertificateException error) {
        String message = String.valueOf(error.getMessage());
        return message.startsWith("No subject alternative") || message.startsWith("No name matching");
    }

    /** Whether a certificate has expired, or is not valid yet. */
    public static boolean isOutsideValidity(CertificateException error) {
        return isExpired(error) || find(error, CertificateNotYetValidException.class) != null;
    }

    public static boolean isExpired(CertificateException error) {
        return find(error, CertificateExpiredException.class) != null;
    }

    private static <T extends Throwable> @Nullable T find(@Nullable Throwable error, Class<T> type) {
        return causes(error).stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    private static List<Throwable> causes(@Nullable Throwable error) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = error; cause != null && causes.size() < MAX_DEPTH; cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }
}
