package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProfilesTest {
    @TempDir
    private Path state;

    private Profiles profiles;
    private Path file;

    @BeforeEach
    void save() throws IOException {
        profiles = new Profiles(Map.of("BALSA_STATE", state.toString()));
        file = profiles.save(
                "prod", Map.of("bootstrap.servers", "prod:1", "sasl.password", "s3cret", "ssl.ca.location", "ca.pem"));
    }

    @Test
    void secretsStayPrivate() throws IOException {
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThrows(CommandFailure.class, () -> profiles.find("prod"));
    }

    @Test
    void theSelectionEndsWithItsProfile() throws IOException {
        profiles.use("prod");
        assertEquals(
                Path.of("ca.pem").toAbsolutePath().toString(),
                profiles.current().clientOptions().get("ssl.ca.location"));
        profiles.delete("prod");
        assertNull(profiles.current().bootstrap());
        assertEquals(Set.of("local"), profiles.names());
    }

    @Test
    void aLocalClusterNeverOverwritesANamedProfile() throws IOException {
        Map<String, String> environment = Map.of("BALSA_STATE", state.toString(), "BALSA_PROFILE", "prod");
        Profile.load(environment).save("127.0.0.1:1", state, Map.of());
        assertEquals("prod:1", new Profiles(environment).current().bootstrap());
        assertEquals("127.0.0.1:1", profiles.current().bootstrap());
    }

    @Test
    void aMisspelledNameInTheEnvironmentIsReported() {
        var misspelled = new Profiles(Map.of("BALSA_STATE", state.toString(), "BALSA_PROFILE", "prdo"));

        assertEquals(
                "there is no profile prdo",
                assertThrows(CommandFailure.class, misspelled::current).getMessage());
    }

    @Test
    void aNameCannotLeaveTheDirectory() {
        assertThrows(CommandFailure.class, () -> profiles.save("../profile", Map.of()));
        assertThrows(CommandFailure.class, () -> profiles.delete("../profiles/prod"));
    }
}
