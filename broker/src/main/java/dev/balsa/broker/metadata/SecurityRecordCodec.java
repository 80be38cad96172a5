package dev.balsa.broker.metadata;

import com.google.protobuf.ByteString;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.SecurityChanged;
import java.util.Optional;

/** Converts users, ACLs and quotas to and from their metadata record. */
final class SecurityRecordCodec {
    private SecurityRecordCodec() {}

    static SecurityChanged.Builder encode(SecurityEntry entry) {
        SecurityChanged.Builder message = SecurityChanged.newBuilder();
        switch (entry) {
            case ScramUser user ->
                message.getUserBuilder()
                        .setName(user.name())
                        .addAllCredentials(user.credentials().stream()
                                .map(SecurityRecordCodec::encode)
                                .toList());
            case Acl acl ->
                message.getAclBuilder()
                        .setPrincipal(acl.principal())
                        .setHost(acl.host())
                        .setResourceType(acl.type().name())
                        .setResourceName(acl.name())
                        .setPatternType(acl.pattern().name())
                        .setOperation(acl.operation().name())
                        .setPermission(acl.permission().name());
            case Quota quota -> message.setQuota(encode(quota));
            case SecurityEntry.Bootstrapped(String userName) -> message.setBootstrapped(userName);
        }
        return message;
    }

    private static SecurityChanged.EntityQuota encode(Quota quota) {
        var message = SecurityChanged.EntityQuota.newBuilder().putAllValues(quota.values());
        Optional.ofNullable(quota.entity().user()).ifPresent(message::setUser);
        Optional.ofNullable(quota.entity().clientId()).ifPresent(message::setClientId);
        Optional.ofNullable(quota.entity().ip()).ifPresent(message::setIp);
        return message.build();
    }

    private static SecurityChanged.Credential encode(ScramCredential credential) {
        return SecurityChanged.Credential.newBuilder()
                .setMechanism(credential.mechanism().name())
                .setSalt(ByteString.copyFrom(credential.salt()))
                .setIterations(credential.iterations())
                .setStoredKey(ByteString.copyFrom(credential.storedKey()))
                .setServerKey(ByteString.copyFrom(credential.serverKey()))
                .build();
    }

    /** @throws IllegalArgumentException if the message has an unknown value */
    static SecurityEntry decode(SecurityChanged message) {
        return switch (message.getEntryCase()) {
            case USER ->
                new ScramUser(
                        message.getUser().getName(),
                        message.getUser().getCredentialsList().stream()
                                .map(SecurityRecordCodec::credential)
                                .toList());
            case ACL -> acl(message.getAcl());
            case QUOTA -> quota(message.getQuota());
            case BOOTSTRAPPED -> new SecurityEntry.Bootstrapped(message.getBootstrapped());
            case ENTRY_NOT_SET -> throw new IllegalArgumentException("the type of a security entry");
        };
    }

    private static ScramCredential credential(SecurityChanged.Credential message) {
        return new ScramCredential(
                ScramMechanism.valueOf(message.getMechanism()),
                message.getSalt().toByteArray(),
                message.getIterations(),
                message.getStoredKey().toByteArray(),
                message.getServerKey().toByteArray());
    }

    private static Quota quota(SecurityChanged.EntityQuota message) {
        return new Quota(
                new QuotaEntity(
                        message.hasUser() ? message.getUser() : null,
                        message.hasClientId() ? message.getClientId() : null,
                        message.hasIp() ? message.getIp() : null),
                message.getValuesMap());
    }

    private static Acl acl(SecurityChanged.Rule message) {
        return new Acl(
                message.getPrincipal(),
                message.getHost(),
                ResourceType.valueOf(message.getResourceType()),
                message.getResourceName(),
                PatternType.valueOf(message.getPatternType()),
                AclOperation.valueOf(message.getOperation()),
                AclPermission.valueOf(message.getPermission()));
    }
}
