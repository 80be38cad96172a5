package dev.balsa.kafka.admin;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;
import static org.apache.kafka.common.requests.DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT;
import static org.apache.kafka.common.requests.DescribeClientQuotasRequest.MATCH_TYPE_EXACT;
import static org.apache.kafka.common.requests.DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;

import dev.balsa.broker.controller.SecurityRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Describes and alters client quotas (KIP-546). On the wire, the name of a default is null. */
public final class QuotaHandlers {
    private static final List<String> TYPES = List.of(USER, CLIENT_ID, IP);
    private static final String UNKNOWN_TYPE = "an entity type is unknown; use user, client-id or ip";
    private static final int MAX_IN_FLIGHT = 50;

    private QuotaHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                                0,
                                1,
                                DescribeClientQuotasRequestData.class,
                                QuotaHandlers::describe)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                                ApiKeys.ALTER_CLIENT_QUOTAS,
                                0,
                                1,
                                AlterClientQuotasRequestData.class,
                                QuotaHandlers::alter)
                        .withErrors(KafkaErrors::controller)
                        .withNote(
                                "Only the [byte rates](access-control.md#quotas-for-client-ids) have an effect. Names have at most 255 bytes, no user is named `*`, and host names are not resolved."));
    }

    private static CompletableFuture<DescribeClientQuotasResponseData> describe(
            KafkaRequest request, DescribeClientQuotasRequestData body) {
        return ControllerRelay.serve(
                request,
                body,
                DescribeClientQuotasResponseData.class,
                () -> request.api().security().quotas(request).thenApply(quotas -> {
                    check(body.components());
                    return new DescribeClientQuotasResponseData()
                            .setEntries(quotas.stream()
                                    .filter(quota -> matches(body, names(quota.entity())))
                                    .map(QuotaHandlers::entry)
                                    .toList());
                }));
    }

    private static void check(List<ComponentData> filter) {
        Set<String> types = new HashSet<>();
        for (ComponentData component : filter) {
            if (component.entityType().isEmpty() || !types.add(component.entityType())) {
                throw new InvalidRequestException("each component of the filter needs an entity type of its own");
            }
            if (!TYPES.contains(component.entityType())) {
                throw Errors.UNSUPPORTED_VERSION.exception(UNKNOWN_TYPE);
            }
            boolean isValid = switch (component.matchType()) {
                case MATCH_TYPE_EXACT -> component.match() != null;
                case MATCH_TYPE_DEFAULT, MATCH_TYPE_SPECIFIED -> component.match() == null;
                default -> false;
            };
            if (!isValid) {
                throw new InvalidRequestException("a filter needs match type 0 with a name, or 1 or 2 without one");
            }
        }
        if (types.contains(IP) && types.size() > 1) {
            throw new InvalidRequestException("no quota has both an address and a user or client id; filter by either");
        }
    }

    private static boolean matches(DescribeClientQuotasRequestData filter, Map<String, String> names) {
        return (!filter.strict() || names.size() == filter.components().size())
                && filter.components().stream().allMatch(component -> {
                    String name = names.get(component.entityType());
                    return name != null
                            && (component.matchType() == MATCH_TYPE_SPECIFIED
                                    || Objects.equals(component.match(), onWire(name)));
                });
    }

    private static Map<String, String> names(QuotaEntity entity) {
        Map<String, String> byType = new LinkedHashMap<>();
        Optional.ofNullable(entity.user()).ifPresent(name -> byType.put(USER, name));
        Optional.ofNullable(entity.clientId()).ifPresent(name -> byType.put(CLIENT_ID, name));
        Optional.ofNullable(entity.ip()).ifPresent(name -> byType.put(IP, name));
        return byType;
    }

    private static @Nullable String onWire(String name) {
        return name.equals(QuotaEntity.DEFAULT) ? null : name;
    }

    private static DescribeClientQuotasResponseData.EntryData entry(Quota quota) {
        var entry = new DescribeClientQuotasResponseData.EntryData();
        names(quota.entity())
                .forEach((type, name) -> entry.entity()
                        .add(new DescribeClientQuotasResponseData.EntityData()
                                .setEntityType(type)
                                .setEntityName(onWire(name))));
        quota.values()
                .forEach((key, value) ->
                        entry.values().add(new ValueData().setKey(key).setValue(value)));
        return entry;
    }

    private static CompletableFuture<AlterClientQuotasResponseData> alter(
            KafkaRequest request, AlterClientQuotasRequestData body) throws FailureException {
        // A denial goes before the errors of single entries.
        request.api().access().of(request).require(AclOperation.ALTER_CONFIGS, Resource.CLUSTER);
        Map<Set<EntityData>, List<EntryData>> byEntity = body.entries().stream()
                .collect(Collectors.groupingBy(
                        entry -> new HashSet<>(entry.entity()), LinkedHashMap::new, Collectors.toList()));
        List<Supplier<CompletableFuture<AlterClientQuotasResponseData.EntryData>>> changes = new ArrayList<>();
        for (List<EntryData> entries : byEntity.values()) {
            changes.add(() -> AdminErrors.of(
                            () -> request.api().security().alterQuota(request, change(entries, body.validateOnly())))
                    .thenApply(error -> result(entries.getFirst(), error)));
        }
        return ControllerRelay.serve(
                request,
                body,
                AlterClientQuotasResponseData.class,
                () -> Chunks.run(changes, MAX_IN_FLIGHT).thenApply(new AlterClientQuotasResponseData()::setEntries));
    }

    private static SecurityRequest.AlterQuota change(List<EntryData> ofOneEntity, boolean validateOnly) {
        if (ofOneEntity.size() > 1) {
            throw new InvalidRequestException("the request has this entity more than once; merge its changes");
        }
        EntryData entry = ofOneEntity.getFirst();
        Set<String> keys = new HashSet<>();
        Map<String, Double> values = new HashMap<>();
        for (OpData operation : entry.ops()) {
            if (!keys.add(operation.key())) {
                throw new InvalidRequestException("the entity has a quota key more than once; keep one change of it");
            }
            if (!operation.remove()) {
                values.put(operation.key(), operation.value());
            }
        }
        return new SecurityRequest.AlterQuota(new Quota(entity(entry.entity()), values), keys, validateOnly);
    }

    private static QuotaEntity entity(List<EntityData> parts) {
        Map<String, String> names = new HashMap<>();
        for (EntityData part : parts) {
            if (!TYPES.contains(part.entityType())) {
                throw new InvalidRequestException(UNKNOWN_TYPE);
            }
            if ("".equals(part.entityName())) {
                throw new InvalidRequestException(
                        "the " + part.entityType() + " is empty; name it, or use the default");
            }
            names.put(part.entityType(), Objects.requireNonNullElse(part.entityName(), QuotaEntity.DEFAULT));
        }
        return new QuotaEntity(names.get(USER), names.get(CLIENT_ID), names.get(IP));
    }

    private static AlterClientQuotasResponseData.EntryData result(EntryData entry, ApiError error) {
        return new AlterClientQuotasResponseData.EntryData()
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message())
                .setEntity(entry.entity().stream()
                        .map(part -> new AlterClientQuotasResponseData.EntityData()
                                .setEntityType(part.entityType())
                                .setEntityName(part.entityName()))
                        .toList());
    }
}
