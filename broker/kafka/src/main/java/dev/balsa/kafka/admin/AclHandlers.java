package dev.balsa.kafka.admin;

import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;

/** Lists, creates and deletes ACLs. Balsa's enums have Kafka's names, and Kafka's own filters select the ACLs. */
public final class AclHandlers {
    private static final int MAX_FILTERS = 1_000;

    private AclHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.DESCRIBE_ACLS, 1, 3, DescribeAclsRequestData.class, AclHandlers::describe)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(ApiKeys.CREATE_ACLS, 1, 3, CreateAclsRequestData.class, AclHandlers::create)
                        .withErrors(KafkaErrors::controller)
                        .withNote("Topics, groups, transactional ids and the cluster."),
                ApiHandler.of(ApiKeys.DELETE_ACLS, 1, 3, DeleteAclsRequestData.class, AclHandlers::delete)
                        .withErrors(KafkaErrors::controller));
    }

    private static CompletableFuture<DescribeAclsResponseData> describe(
            KafkaRequest request, DescribeAclsRequestData body) {
        AclBindingFilter filter = new AclBindingFilter(
                new ResourcePatternFilter(
                        org.apache.kafka.common.resource.ResourceType.fromCode(body.resourceTypeFilter()),
                        body.resourceNameFilter(),
                        org.apache.kafka.common.resource.PatternType.fromCode(body.patternTypeFilter())),
                new AccessControlEntryFilter(
                        body.principalFilter(),
                        body.hostFilter(),
                        org.apache.kafka.common.acl.AclOperation.fromCode(body.operation()),
                        AclPermissionType.fromCode(body.permissionType())));
        return ControllerRelay.serve(
                request,
                body,
                DescribeAclsResponseData.class,
                () -> request.api()
                        .security()
                        .listAcls(request, AclFilter.ANY)
                        .thenApply(all -> new DescribeAclsResponseData()
                                .setErrorMessage(null)
                                .setResources(DescribeAclsResponse.aclsResources(all.stream()
                                        .map(AclHandlers::binding)
                                        .filter(filter::matches)
                                        .toList()))));
    }

    private static CompletableFuture<CreateAclsResponseData> create(KafkaRequest request, CreateAclsRequestData body) {
        return ControllerRelay.serve(request, body, CreateAclsResponseData.class, () -> {
            List<Acl> valid = new ArrayList<>();
            List<ApiError> invalid = new ArrayList<>();
            for (AclCreation creation : body.creations()) {
                try {
                    valid.add(acl(creation).validated());
                    invalid.add(ApiError.NONE);
                } catch (FailureException e) {
                    invalid.add(new ApiError(Errors.INVALID_REQUEST, e.failure().message()));
                }
            }
            CompletableFuture<ApiError> created = valid.isEmpty()
                    ? CompletableFuture.completedFuture(ApiError.NONE)
                    : AdminErrors.of(() -> request.api().security().createAcls(request, valid));
            return created.thenApply(shared -> new CreateAclsResponseData()
                    .setResults(invalid.stream()
                            .map(own -> own.isFailure() ? own : shared)
                            .map(error -> new AclCreationResult()
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message()))
                            .toList()));
        });
    }

    private static CompletableFuture<DeleteAclsResponseData> delete(KafkaRequest request, DeleteAclsRequestData body) {
        if (body.filters().size() > MAX_FILTERS) {
            throw new InvalidRequestException("a request may have " + MAX_FILTERS + " filters; split it");
        }
        List<AclBindingFilter> filters =
                new DeleteAclsRequest.Builder(body).build(request.version()).filters();
        SecurityApi security = request.api().security();
        return ControllerRelay.serve(
                request,
                body,
                DeleteAclsResponseData.class,
                () -> security.deleteMatchingAcls(request, acl -> matchesAny(filters, binding(acl)))
                        .thenApply(deleted -> deletions(filters, deleted)));
    }

    /** Every filter may match every ACL, so the filters share the descriptions. */
    private static DeleteAclsResponseData deletions(List<AclBindingFilter> filters, List<Acl> deleted) {
        Map<AclBinding, DeleteAclsResponseData.DeleteAclsMatchingAcl> described = new LinkedHashMap<>();
        deleted.stream()
                .map(AclHandlers::binding)
                .forEach(binding -> described.put(binding, DeleteAclsResponse.matchingAcl(binding, ApiError.NONE)));
        return new DeleteAclsResponseData()
                .setFilterResults(filters.stream()
                        .map(filter -> new DeleteAclsFilterResult()
                                .setErrorMessage(null)
                                .setMatchingAcls(described.entrySet().stream()
                                        .filter(entry -> filter.matches(entry.getKey()))
                                        .map(Map.Entry::getValue)
                                        .toList()))
                        .toList());
    }

    private static boolean matchesAny(List<AclBindingFilter> filters, AclBinding binding) {
        return filters.stream().anyMatch(filter -> filter.matches(binding));
    }

    private static AclBinding binding(Acl acl) {
        return new AclBinding(
                new ResourcePattern(
                        org.apache.kafka.common.resource.ResourceType.valueOf(
                                acl.type().name()),
                        acl.name(),
                        org.apache.kafka.common.resource.PatternType.valueOf(
                                acl.pattern().name())),
                new AccessControlEntry(
                        acl.principal(),
                        acl.host(),
                        org.apache.kafka.common.acl.AclOperation.valueOf(
                                acl.operation().name()),
                        AclPermissionType.valueOf(acl.permission().name())));
    }

    private static Acl acl(AclCreation creation) throws FailureException {
        if (creation.resourceType() == org.apache.kafka.common.resource.ResourceType.CLUSTER.code()
                && !creation.resourceName().equals(Resource.CLUSTER_NAME)) {
            throw FailureException.invalid("the cluster has one name; use " + Resource.CLUSTER_NAME);
        }
        return new Acl(
                creation.principal(),
                creation.host(),
                convert(
                        org.apache.kafka.common.resource.ResourceType.fromCode(creation.resourceType()),
                        ResourceType.class),
                creation.resourceName(),
                convert(
                        org.apache.kafka.common.resource.PatternType.fromCode(creation.resourcePatternType()),
                        PatternType.class),
                convert(org.apache.kafka.common.acl.AclOperation.fromCode(creation.operation()), AclOperation.class),
                convert(AclPermissionType.fromCode(creation.permissionType()), AclPermission.class));
    }

    private static <T extends Enum<T>> T convert(Enum<?> kafka, Class<T> type) throws FailureException {
        try {
            return Enum.valueOf(type, kafka.name());
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid(kafka + " is not supported in an ACL; use one of " + EnumSet.allOf(type));
        }
    }
}
