package dev.balsa.mirror;

import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.ClientQuotaEntity;
import dev.balsa.proto.v1.ClientQuotaEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.DelegationTokenDisabledException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedByAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** The ACLs, quotas and identities of a {@link KafkaSource}. */
record KafkaSecurity(Admin admin, KafkaCalls calls) {
    /** Returns nothing if the source has no authorizer. */
    Optional<Source.Acls> acls() {
        return calls.find(
                        admin.describeAcls(AclBindingFilter.ANY).values(), SecurityDisabledException.class::isInstance)
                .map(KafkaSecurity::convert);
    }

    private static Source.Acls convert(Collection<AclBinding> bindings) {
        var acls = new Source.Acls(new ArrayList<>(), new ArrayList<>());
        for (AclBinding acl : bindings) {
            try {
                acls.entries()
                        .add(AclEntry.newBuilder()
                                .setPrincipal(acl.entry().principal())
                                .setHost(acl.entry().host())
                                .setResourceType(AclResourceType.valueOf(
                                        "ACL_RESOURCE_TYPE_" + acl.pattern().resourceType()))
                                .setResourceName(acl.pattern().name())
                                .setPatternType(AclPatternType.valueOf(
                                        "ACL_PATTERN_TYPE_" + acl.pattern().patternType()))
                                .setOperation(AclOperationType.valueOf(
                                        "ACL_OPERATION_TYPE_" + acl.entry().operation()))
                                .setPermission(AclPermissionType.valueOf(
                                        "ACL_PERMISSION_TYPE_" + acl.entry().permissionType()))
                                .build());
            } catch (IllegalArgumentException _) {
                acls.unsupported().add(acl.toString());
            }
        }
        return acls;
    }

    List<ClientQuotaEntry> quotas() {
        List<ClientQuotaEntry> quotas = new ArrayList<>();
        calls.get(admin.describeClientQuotas(ClientQuotaFilter.all()).entities())
                .forEach((entity, values) -> {
                    var converted = ClientQuotaEntity.newBuilder();
                    entity.entries().forEach((type, nameOrDefault) -> {
                        String name = Objects.requireNonNullElse(nameOrDefault, "");
                        switch (type) {
                            case "user" -> converted.setUser(name);
                            case "client-id" -> converted.setClientId(name);
                            case "ip" -> converted.setIp(name);
                            default ->
                                throw new MirrorException(
                                        MirrorException.Kind.REJECTED,
                                        "the source has quotas for the unknown entity type " + type
                                                + "; omit --quotas");
                        }
                    });
                    quotas.add(ClientQuotaEntry.newBuilder()
                            .setEntity(converted)
                            .putAllValues(values)
                            .build());
                });
        return quotas;
    }

    List<String> omissions() {
        List<String> notes = new ArrayList<>();
        note(
                notes,
                "passwords cannot be read, so create these SCRAM users with `balsa user set`",
                admin.describeUserScramCredentials().users(),
                users -> String.join(", ", new TreeSet<>(users)));
        note(
                notes,
                "Balsa has no delegation tokens, so their owners need other credentials",
                admin.describeDelegationToken().delegationTokens(),
                tokens -> tokens.stream()
                        .map(token -> token.tokenInfo().ownerAsString())
                        .distinct()
                        .collect(Collectors.joining(", ")));
        note(
                notes,
                "transactional ids are not copied, so end their transactions before the promotion",
                admin.listTransactions().all(),
                ids -> Texts.some(ids.stream()
                        .map(TransactionListing::transactionalId)
                        .sorted()
                        .toList()));
        return notes;
    }

    Set<Tally.Subject> hiddenSubjects() {
        Set<Tally.Subject> hidden = EnumSet.noneOf(Tally.Subject.class);
        if (isDenied(admin.describeTopics(List.of(Selection.PROBED_NAME)).allTopicNames())) {
            hidden.add(Tally.Subject.TOPICS);
        }
        var cluster = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
        if (!calls.find(cluster.authorizedOperations(), _ -> false)
                        .orElse(Set.of())
                        .contains(AclOperation.DESCRIBE)
                && isDenied(
                        admin.listConsumerGroupOffsets(Selection.PROBED_NAME).all())) {
            hidden.add(Tally.Subject.GROUPS);
        }
        return hidden;
    }

    boolean hidesTransactions() {
        return isDenied(
                admin.describeTransactions(List.of(Selection.PROBED_NAME)).all());
    }

    private boolean isDenied(KafkaFuture<?> probe) {
        try {
            calls.find(
                    probe,
                    error -> error instanceof UnknownTopicOrPartitionException
                            || error instanceof GroupIdNotFoundException
                            || error instanceof TransactionalIdNotFoundException);
            return false;
        } catch (MirrorException e) {
            if (e.kind() != MirrorException.Kind.REJECTED) {
                throw e;
            }
            return true;
        }
    }

    /** @param detail is empty if there is nothing to note */
    private <T> void note(List<String> notes, String subject, KafkaFuture<T> call, Function<T, String> detail) {
        try {
            calls.find(call, KafkaSecurity::isAbsence)
                    .map(detail)
                    .filter(text -> !text.isEmpty())
                    .ifPresent(text -> notes.add(subject + ": " + text));
        } catch (MirrorException e) {
            notes.add(subject + ": " + e.getMessage());
        }
    }

    private static boolean isAbsence(Throwable error) {
        return error instanceof UnsupportedVersionException
                || error instanceof DelegationTokenDisabledException
                || error instanceof UnsupportedByAuthenticationException;
    }
}
