package dev.balsa.mirror;

import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPatternType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.AlterClientQuotaRequest;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ClientQuotaEntity;
import dev.balsa.proto.v1.ClientQuotaEntry;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.OptionChange;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An ACL, one value of a quota or one option of a group, which the copy either has or lacks. */
sealed interface Setting {
    /** Describes and identifies the setting, without its value. */
    String name();

    /** Returns what two settings of one name may differ in. */
    Object value();

    void put(CopyCluster copy, boolean validateOnly);

    void remove(CopyCluster copy);

    record Acl(AclEntry entry) implements Setting {
        private static final Pattern ADDRESS = Pattern.compile("[*]|[0-9.]+|[0-9a-fA-F.]*:[0-9a-fA-F:.]*");

        @Override
        public String name() {
            return "ACL %s %s for %s from %s on %s %s %s"
                    .formatted(
                            word(entry.getPermission()),
                            word(entry.getOperation()),
                            entry.getPrincipal(),
                            entry.getHost(),
                            word(entry.getPatternType()),
                            word(entry.getResourceType()),
                            entry.getResourceType() == AclResourceType.ACL_RESOURCE_TYPE_CLUSTER
                                    ? ""
                                    : entry.getResourceName())
                    .strip();
        }

        private static String word(Enum<?> constant) {
            return constant.name().replaceFirst("ACL_[A-Z]+_TYPE_", "");
        }

        @Override
        public Object value() {
            return true;
        }

        boolean isDenial() {
            return entry.getPermission() == AclPermissionType.ACL_PERMISSION_TYPE_DENY;
        }

        boolean deniesWrites() {
            return isDenial() && entry.getOperation() == AclOperationType.ACL_OPERATION_TYPE_WRITE;
        }

        /** Returns why the ACL must not or cannot be copied, or null. CreateAcls has no dry run that could tell. */
        @Nullable
        String obstacle(String mirrorPrincipal) {
            if (deniesWrites()
                    && entry.getPrincipal().equals("User:*")
                    && entry.getHost().equals("*")) {
                return "it closes the source to producers, and would close the copy too";
            } else if (isDenial() && entry.getPrincipal().equals(mirrorPrincipal)) {
                return "it would lock the mirror out";
            } else if (!entry.getPrincipal().startsWith("User:")
                    || !ADDRESS.matcher(entry.getHost()).matches()) {
                return "Balsa supports only principals of the type User, and single IP addresses";
            }
            String resource = entry.getResourceName();
            String operation = word(entry.getOperation());
            boolean isWildcard =
                    resource.equals("*") && entry.getPatternType() != AclPatternType.ACL_PATTERN_TYPE_PREFIXED;
            boolean canApply = switch (entry.getResourceType()) {
                case ACL_RESOURCE_TYPE_TOPIC ->
                    !operation.matches("IDEMPOTENT_WRITE|CLUSTER_ACTION") && (isWildcard || !resource.contains("*"));
                case ACL_RESOURCE_TYPE_GROUP -> operation.matches("ALL|READ|DELETE|DESCRIBE|.*_CONFIGS");
                case ACL_RESOURCE_TYPE_TRANSACTIONAL_ID -> operation.matches("ALL|WRITE|DESCRIBE");
                default -> !operation.matches("READ|WRITE|DELETE");
            };
            return canApply ? null : "it could never apply";
        }

        @Override
        public void put(CopyCluster copy, boolean validateOnly) {
            if (!validateOnly) {
                copy.call(
                        SecurityServiceGrpc.getCreateAclsMethod(),
                        CreateAclsRequest.newBuilder().addAcls(entry).build());
            }
        }

        @Override
        public void remove(CopyCluster copy) {
            copy.call(
                    SecurityServiceGrpc.getDeleteAclsMethod(),
                    DeleteAclsRequest.newBuilder().addFilters(entry).build());
        }
    }

    record Quota(ClientQuotaEntity entity, String key, Double value) implements Setting {
        static List<Quota> of(List<ClientQuotaEntry> entries) {
            return entries.stream()
                    .flatMap(entry -> entry.getValuesMap().entrySet().stream()
                            .map(each -> new Quota(entry.getEntity(), each.getKey(), each.getValue())))
                    .toList();
        }

        @Override
        public String name() {
            return entity.getAllFields().entrySet().stream()
                    .map(field -> field.getKey().getName()
                            + (field.getValue().equals("") ? " (default)" : " '" + field.getValue() + "'"))
                    .collect(Collectors.joining(" and ", "quota " + key + " of ", ""));
        }

        @Override
        public void put(CopyCluster copy, boolean validateOnly) {
            copy.call(
                    SecurityServiceGrpc.getAlterClientQuotaMethod(),
                    AlterClientQuotaRequest.newBuilder()
                            .setQuota(ClientQuotaEntry.newBuilder()
                                    .setEntity(entity)
                                    .putValues(key, value))
                            .setValidateOnly(validateOnly)
                            .build());
        }

        @Override
        public void remove(CopyCluster copy) {
            copy.call(
                    SecurityServiceGrpc.getAlterClientQuotaMethod(),
                    AlterClientQuotaRequest.newBuilder()
                            .setQuota(ClientQuotaEntry.newBuilder().setEntity(entity))
                            .addRemoveKeys(key)
                            .build());
        }
    }

    record GroupOption(String group, String key, String value) implements Setting {
        @Override
        public String name() {
            return "option " + key + " of group " + group;
        }

        @Override
        public void put(CopyCluster copy, boolean validateOnly) {
            alter(copy, OptionChange.newBuilder().setValue(value), validateOnly);
        }

        @Override
        public void remove(CopyCluster copy) {
            alter(copy, OptionChange.newBuilder().setOperation(OptionChange.Operation.OPERATION_DELETE), false);
        }

        private void alter(CopyCluster copy, OptionChange.Builder change, boolean validateOnly) {
            copy.call(
                    ConfigServiceGrpc.getAlterConfigsMethod(),
                    AlterConfigsRequest.newBuilder()
                            .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                            .setName(group)
                            .addChanges(change.setName(key))
                            .setValidateOnly(validateOnly)
                            .build());
        }
    }
}
