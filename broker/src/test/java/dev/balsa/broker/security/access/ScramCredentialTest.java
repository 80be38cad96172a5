package dev.balsa.broker.security.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import java.util.Base64;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ScramCredentialTest {
    /** The server's signature in the example of RFC 7677, section 3, depends on every step of the derivation. */
    @Test
    void derivesTheKeysOfTheRfc() throws FailureException {
        ScramMechanism mechanism = ScramMechanism.SCRAM_SHA_256;
        byte[] salt = Base64.getDecoder().decode("W22ZaJ0SNY7soEsUEjb6gQ==");
        ScramCredential credential =
                ScramCredential.ofSaltedPassword(mechanism, salt, 4096, mechanism.saltedPassword("pencil", salt, 4096));
        String nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        String exchange =
                "n=user,r=rOprNGfwEbeRWgbNEkqO,r=" + nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,r=" + nonce;

        assertEquals(
                "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
                Base64.getEncoder().encodeToString(mechanism.hmac(credential.serverKey(), exchange)));
    }

    @Test
    void matchesOnlyItsPassword() throws FailureException {
        for (ScramCredential credential : ScramCredential.ofPassword("größe", UUID::randomUUID)) {
            assertTrue(credential.matches("größe"));
            assertFalse(credential.matches("grösse"));
            assertFalse(credential.matches(""));
        }
        assertFalse(ScramCredential.unmatchable().matches(""));
    }
}
