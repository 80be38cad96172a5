package dev.balsa.cli.access;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.admin.AclBinding;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * The options that spell out the ACLs to add or remove: one for each combination of principal, resource and operation.
 */
final class AclOptions {
    @Option(
            names = "--principal",
            paramLabel = "User:NAME",
            required = true,
            description = "The principal, or User:* for all; may be repeated.")
    private List<String> principals = List.of();

    @Option(names = "--topic", paramLabel = "NAME", description = "A topic, or * for all; may be repeated.")
    private List<String> topics = List.of();

    @Option(names = "--group", paramLabel = "NAME", description = "A consumer group, or * for all; may be repeated.")
    private List<String> groups = List.of();

    @Option(
            names = "--transactional-id",
            paramLabel = "ID",
            description = "A transactional id, or * for all; may be repeated.")
    private List<String> transactionalIds = List.of();

    @Option(names = "--cluster", description = "The cluster itself.")
    private boolean cluster;

    @Option(names = "--prefixed", description = "Cover all names that start with the given ones.")
    private boolean prefixed;

    @Option(
            names = "--operation",
            paramLabel = "OPERATION",
            split = ",",
            description =
                    "read, write, create, delete, alter, describe, describe_configs, alter_configs, idempotent_write or all.")
    private List<AclBinding.Operation> operations = List.of();

    @Option(names = "--producer", description = "Short for write on the topics and transactional ids.")
    private boolean producer;

    @Option(names = "--consumer", description = "Short for read on the topics and groups.")
    private boolean consumer;

    @Option(names = "--deny", description = "Deny the operations, whatever other ACLs allow.")
    private boolean deny;

    @Option(names = "--host", paramLabel = "IP", description = "Apply only to clients at this IP address.")
    private String host = "*";

    List<AclBinding> bindings() {
        if (Stream.of(principals, topics, groups, transactionalIds, List.of(host))
                .flatMap(List::stream)
                .anyMatch(String::isEmpty)) {
            throw new CommandFailure(ExitCode.USAGE, "a principal, name or host is empty", "a name, or * for all");
        }
        List<AclBinding> bindings = new ArrayList<>();
        addAll(bindings, AclBinding.ResourceType.TOPIC, topics, operations(producer, consumer));
        addAll(bindings, AclBinding.ResourceType.GROUP, groups, operations(false, consumer));
        addAll(bindings, AclBinding.ResourceType.TRANSACTIONAL_ID, transactionalIds, operations(producer, false));
        addAll(
                bindings,
                AclBinding.ResourceType.CLUSTER,
                cluster ? List.of(AclBinding.CLUSTER_NAME) : List.of(),
                operations(false, false));
        if (bindings.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "the ACL names no resource", "--topic, --group, --transactional-id or --cluster");
        }
        return bindings;
    }

    private Set<AclBinding.Operation> operations(boolean writes, boolean reads) {
        Set<AclBinding.Operation> all = new TreeSet<>(operations);
        if (writes) {
            all.add(AclBinding.Operation.WRITE);
        }
        if (reads) {
            all.add(AclBinding.Operation.READ);
        }
        return all;
    }

    private void addAll(
            List<AclBinding> bindings,
            AclBinding.ResourceType type,
            List<String> names,
            Set<AclBinding.Operation> granted) {
        if (!names.isEmpty() && granted.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the ACL has no operation on the " + AclTable.word(type),
                    "--operation, --producer or --consumer");
        }
        AclBinding.PatternType pattern = prefixed && type != AclBinding.ResourceType.CLUSTER
                ? AclBinding.PatternType.PREFIXED
                : AclBinding.PatternType.LITERAL;
        AclBinding.Permission permission = deny ? AclBinding.Permission.DENY : AclBinding.Permission.ALLOW;
        for (String principal : principals) {
            for (String name : names) {
                granted.forEach(operation ->
                        bindings.add(new AclBinding(principal, host, type, name, pattern, operation, permission)));
            }
        }
    }
}
