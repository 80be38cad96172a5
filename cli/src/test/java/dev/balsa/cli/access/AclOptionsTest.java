package dev.balsa.cli.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.admin.AclBinding;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class AclOptionsTest {
    @Test
    void shortcutsGrantEachResourceItsOwnOperation() {
        assertEquals(
                List.of("TOPIC t READ", "TOPIC t WRITE", "GROUP g READ", "TRANSACTIONAL_ID x WRITE"),
                parse("--producer --consumer --topic t --group g --transactional-id x").stream()
                        .map(acl -> acl.resourceType() + " " + acl.resourceName() + " " + acl.operation())
                        .toList());
    }

    @Test
    void modifiersApplyToEveryAcl() {
        assertEquals(
                List.of(AclBinding.allow("User:a", AclBinding.Operation.DELETE, AclBinding.ResourceType.TOPIC, "t")
                        .prefixed()
                        .denied()
                        .fromHost("10.0.0.1")),
                parse("--operation delete --topic t --prefixed --deny --host 10.0.0.1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--producer", "--topic t", "--producer --topic t --group g", "--consumer --cluster"})
    void rejectsOptionsThatWouldBeIgnored(String arguments) {
        assertEquals(
                ExitCode.USAGE,
                assertThrows(CommandFailure.class, () -> parse(arguments)).exitCode());
    }

    private static List<AclBinding> parse(String arguments) {
        AclOptions options = new AclOptions();
        new CommandLine(options)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .parseArgs(("--principal User:a " + arguments).split(" "));
        return options.bindings();
    }
}
