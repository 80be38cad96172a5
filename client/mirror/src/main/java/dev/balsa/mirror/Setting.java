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
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An ACL, one value of a quota or one option of a group, which the copy either has or lacks. */
sealed interface Setting {
    /** Describes and identifies the setting, without its value. */
    String name();

    /** Returns what two settings of one name may differ in. */
    Object value();

    /** @param token see {@link Ownership#token} */
    void put(CopyCluster copy, String token, boolean validateOnly);

    void remove(CopyCluster copy, String token);

    record Acl(AclEntry entry) implements Setting {
        static final String ANY_USER = "User:*";

        private static final String ANY = "*";

        @Override
        public String name() {
            return "ACL %s %s for %s from %s on %s %s %s"
                    .formatted(
                            word(entry.getPermission()),
                            word(entry.getOperation()),
                            entry.getPrincipal(),
                            host(),
                            word(entry.getPatternType()),
                            word(entry.getResourceType()),
                            entry.getResourceType() == AclResourceType.ACL_RESOURCE_TYPE_CLUSTER
                                    ? ""
                                    : entry.getResourceName())
                    .strip();
        }

        /** An IPv6 address has several spellings. */
        private String host() {
            InetAddress address = address(entry.getHost());
            return address == null ? entry.getHost() : address.getHostAddress();
        }

        private static @Nullable InetAddress address(String host) {
            try {
                return InetAddress.ofLiteral(host);
            } catch (IllegalArgumentException _) {
                return null;
            }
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

        /** Such a DENY stops forgotten producers before a promotion, and would close the copy too. */
        boolean closesSource() {
            return deniesWrites()
                    && entry.getPrincipal().equals(ANY_USER)
                    && entry.getHost().equals(ANY);
        }

        /** Returns why the ACL must not or cannot be copied, or null. CreateAcls has no dry run that could tell. */
        @Nullable
        String obstacle(String mirrorPrincipal) {
            if (isDenial() && entry.getPrincipal().equals(mirrorPrincipal)) {
                return "it would lock the mirror out";
            }
            return isForUser() && (entry.getHost().equals(ANY) || address(entry.getHost()) != null)
                    ? null
                    : "Balsa supports only principals of the type User, and single IP addresses";
        }

        private boolean isForUser() {
            return entry.getPrincipal().startsWith("User:");
        }

        /** Returns false if no request needs this operation on such a resource. */
        boolean canApply() {
            String operation = word(entry.getOperation());
            return switch (entry.getResourceType()) {
                case ACL_RESOURCE_TYPE_TOPIC ->
                    !operation.matches("IDEMPOTENT_WRITE|CLUSTER_ACTION") && !prefix().contains(ANY);
                case ACL_RESOURCE_TYPE_GROUP -> operation.matches("ALL|READ|DELETE|DESCRIBE|.*_CONFIGS");
                case ACL_RESOURCE_TYPE_TRANSACTIONAL_ID -> operation.matches("ALL|WRITE|DESCRIBE");
                default -> !operation.matches("READ|WRITE|DELETE");
            };
        }

        boolean isOn(AclResourceType type) {
            return entry.getResourceType() == type;
        }

        /** Returns whether it names one resource, rather than a prefix or all. */
        boolean isExact() {
            return entry.getPatternType() != AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                    && !entry.getResourceName().equals(ANY);
        }

        /** Returns what the names of its resources start with. */
        private String prefix() {
            return isExact() || entry.getPatternType() == AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                    ? entry.getResourceName()
                    : "";
        }

        /** Returns whether it applies to the resource of its type with this name. */
        boolean covers(String name) {
            return isExact() ? name.equals(prefix()) : name.startsWith(prefix());
        }

        /** Any user may be a member of another type of principal, such as a group. */
        boolean appliesTo(String principal) {
            return !isForUser()
                    || entry.getPrincipal().equals(ANY_USER)
                    || entry.getPrincipal().equals(principal);
        }

        /** Returns whether this is a DENY that may apply to a request which the other ACL allows. */
        boolean limits(Acl grant) {
            return isDenial()
                    && !grant.isDenial()
                    && grant.isOn(entry.getResourceType())
                    && (isOn(AclResourceType.ACL_RESOURCE_TYPE_CLUSTER)
                            || covers(grant.prefix())
                            || grant.covers(prefix()))
                    && (appliesTo(grant.entry.getPrincipal()) || grant.appliesTo(entry.getPrincipal()))
                    && mayShareHost(grant)
                    && limitsOperation(word(grant.entry.getOperation()));
        }

        /** Returns whether this lets the other ACL's principal describe all of that ACL's resources. */
        boolean letsDescribe(Acl other) {
            return !isDenial()
                    && other.isOn(entry.getResourceType())
                    && appliesTo(other.entry.getPrincipal())
                    && covers(other.prefix())
                    && (other.isExact() || !isExact())
                    && word(entry.getOperation()).matches("ALL|DESCRIBE|READ|WRITE|DELETE|ALTER");
        }

        /** A host that is not a single address, such as a range, matches every address. */
        private boolean mayShareHost(Acl other) {
            return address(entry.getHost()) == null
                    || address(other.entry.getHost()) == null
                    || host().equals(other.host());
        }

        private boolean limitsOperation(String allowed) {
            String denied = word(entry.getOperation());
            return allowed.equals("ALL")
                    || switch (denied) {
                        case "ALL" -> true;
                        case "DESCRIBE" -> allowed.matches("DESCRIBE|READ|WRITE|DELETE|ALTER");
                        case "DESCRIBE_CONFIGS" -> allowed.endsWith("_CONFIGS");
                        default -> allowed.equals(denied);
                    };
        }

        @Override
        public void put(CopyCluster copy, String token, boolean validateOnly) {
            if (!validateOnly) {
                copy.call(
                        SecurityServiceGrpc.getCreateAclsMethod(),
                        CreateAclsRequest.newBuilder()
                                .addAcls(entry)
                                .setPromotionsToken(token)
                                .build());
            }
        }

        @Override
        public void remove(CopyCluster copy, String token) {
            copy.call(
                    SecurityServiceGrpc.getDeleteAclsMethod(),
                    DeleteAclsRequest.newBuilder()
                            .addFilters(entry)
                            .setPromotionsToken(token)
                            .build());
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
        public void put(CopyCluster copy, String token, boolean validateOnly) {
            copy.call(
                    SecurityServiceGrpc.getAlterClientQuotaMethod(),
                    AlterClientQuotaRequest.newBuilder()
                            .setQuota(ClientQuotaEntry.newBuilder()
                                    .setEntity(entity)
                                    .putValues(key, value))
                            .setValidateOnly(validateOnly)
                            .setPromotionsToken(token)
                            .build());
        }

        @Override
        public void remove(CopyCluster copy, String token) {
            copy.call(
                    SecurityServiceGrpc.getAlterClientQuotaMethod(),
                    AlterClientQuotaRequest.newBuilder()
                            .setQuota(ClientQuotaEntry.newBuilder().setEntity(entity))
                            .addRemoveKeys(key)
                            .setPromotionsToken(token)
                            .build());
        }
    }

    record GroupOption(String group, String key, String value) implements Setting {
        @Override
        public String name() {
            return "option " + key + " of group " + group;
        }

        boolean isDeadLetterTopic() {
            return key.equals("errors.deadletterqueue.topic.name");
        }

        @Override
        public void put(CopyCluster copy, String token, boolean validateOnly) {
            alter(copy, token, OptionChange.newBuilder().setValue(value), validateOnly);
        }

        @Override
        public void remove(CopyCluster copy, String token) {
            alter(copy, token, OptionChange.newBuilder().setOperation(OptionChange.Operation.OPERATION_DELETE), false);
        }

        private void alter(CopyCluster copy, String token, OptionChange.Builder change, boolean validateOnly) {
            copy.call(
                    ConfigServiceGrpc.getAlterConfigsMethod(),
                    AlterConfigsRequest.newBuilder()
                            .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                            .setName(group)
                            .addChanges(change.setName(key))
                            .setValidateOnly(validateOnly)
                            .setPromotionsToken(token)
                            .build());
        }
    }
}
