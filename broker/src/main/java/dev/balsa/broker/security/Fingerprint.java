package dev.balsa.broker.security;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A keyed hash that stands for a secret in a cache. It reveals nothing through a log or through lookup times. */
record Fingerprint(long high, long low) {
    /** A random key that never leaves this process. Thread-safe. */
    static final class Key {
        private static final String ALGORITHM = "HmacSHA256";

        private final SecretKeySpec key;

        Key() {
            byte[] bytes = new byte[32];
            new SecureRandom().nextBytes(bytes);
            key = new SecretKeySpec(bytes, ALGORITHM);
        }

        Fingerprint of(String secret) {
            try {
                Mac mac = Mac.getInstance(ALGORITHM);
                mac.init(key);
                ByteBuffer hash = ByteBuffer.wrap(mac.doFinal(secret.getBytes(StandardCharsets.UTF_8)));
                return new Fingerprint(hash.getLong(), hash.getLong());
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("every JDK has " + ALGORITHM, e);
            }
        }
    }
}
