package dev.balsa.kafka.admin;

import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.UserListing;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes and alters the SCRAM credentials of users (KIP-554). */
public final class ScramHandlers {
    private static final int MAX_IN_FLIGHT = 50;

    private ScramHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                                0,
                                0,
                                DescribeUserScramCredentialsRequestData.class,
                                ScramHandlers::describe)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                                0,
                                0,
                                AlterUserScramCredentialsRequestData.class,
                                ScramHandlers::alter)
                        .withErrors(KafkaErrors::controller)
                        .withNote(
                                "Ends the connections that used the old credential. A name has at most 255 bytes and no colon, and is not `*` or `ANONYMOUS`. The lengths of the salt and the salted password are checked."));
    }

    private static CompletableFuture<DescribeUserScramCredentialsResponseData> describe(
            KafkaRequest request, DescribeUserScramCredentialsRequestData body) {
        // Both mean all users, and an error response lists the requested ones.
        body.setUsers(Objects.requireNonNullElse(body.users(), List.of()));
        return ControllerRelay.serve(
                request,
                body,
                DescribeUserScramCredentialsResponseData.class,
                () -> request.api().security().listUsers(request).thenApply(listed -> {
                    Map<String, UserListing> users = new LinkedHashMap<>();
                    listed.getUsersList().forEach(user -> users.put(user.getName(), user));
                    Map<String, Integer> mentions = new LinkedHashMap<>();
                    body.users().forEach(user -> mentions.merge(user.name(), 1, Integer::sum));
                    Set<String> names = mentions.isEmpty() ? users.keySet() : mentions.keySet();
                    return new DescribeUserScramCredentialsResponseData()
                            .setResults(names.stream()
                                    .map(name -> description(users.get(name), mentions.getOrDefault(name, 0))
                                            .setUser(name))
                                    .toList());
                }));
    }

    private static DescribeUserScramCredentialsResult description(@Nullable UserListing user, int mentions) {
        var result = new DescribeUserScramCredentialsResult();
        if (mentions > 1) {
            return result.setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                    .setErrorMessage("the request repeats this user; name it once");
        }
        if (user == null) {
            return result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                    .setErrorMessage("the user has no SCRAM credential");
        }
        for (int i = 0; i < user.getIterationsCount(); i++) {
            byte type = org.apache.kafka.clients.admin.ScramMechanism.fromMechanismName(user.getMechanisms(i))
                    .type();
            result.credentialInfos().add(new CredentialInfo().setMechanism(type).setIterations(user.getIterations(i)));
        }
        return result;
    }

    private static CompletableFuture<AlterUserScramCredentialsResponseData> alter(
            KafkaRequest request, AlterUserScramCredentialsRequestData body) throws FailureException {
        // A denial goes before the errors of single users.
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        SecurityApi security = request.api().security();
        Map<String, Futures.Start<Void>> byUser = new LinkedHashMap<>();
        for (ScramCredentialDeletion deletion : body.deletions()) {
            addOnce(
                    byUser,
                    deletion.name(),
                    () -> security.removeCredential(request, deletion.name(), mechanism(deletion.mechanism())));
        }
        for (ScramCredentialUpsertion set : body.upsertions()) {
            addOnce(
                    byUser,
                    set.name(),
                    () -> security.setCredential(
                            request,
                            set.name(),
                            ScramCredential.ofSaltedPassword(
                                    mechanism(set.mechanism()), set.salt(), set.iterations(), set.saltedPassword())));
        }
        List<Supplier<CompletableFuture<AlterUserScramCredentialsResult>>> changes = new ArrayList<>();
        byUser.forEach((user, change) -> changes.add(() -> run(user, change)));
        return ControllerRelay.serve(
                request,
                body,
                AlterUserScramCredentialsResponseData.class,
                () -> Chunks.run(changes, MAX_IN_FLIGHT)
                        .thenApply(new AlterUserScramCredentialsResponseData()::setResults));
    }

    private static void addOnce(Map<String, Futures.Start<Void>> byUser, String user, Futures.Start<Void> change) {
        if (byUser.put(user, change) != null) {
            byUser.put(
                    user,
                    () -> CompletableFuture.failedFuture(Errors.DUPLICATE_RESOURCE.exception(
                            "the request has several changes of this user; send one request per mechanism")));
        }
    }

    private static CompletableFuture<AlterUserScramCredentialsResult> run(String user, Futures.Start<Void> change) {
        return AdminErrors.of(() -> Futures.attempt(change)
                        .exceptionallyCompose(
                                thrown -> CompletableFuture.failedFuture(translate(Futures.cause(thrown)))))
                .thenApply(error -> new AlterUserScramCredentialsResult()
                        .setUser(user)
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message()));
    }

    private static Throwable translate(Throwable cause) {
        if (!(cause instanceof FailureException rejected)) {
            return cause;
        }
        return switch (rejected.failure().reason()) {
            case UNKNOWN_USER ->
                Errors.RESOURCE_NOT_FOUND.exception(rejected.failure().message());
            case INVALID_REQUEST ->
                Errors.UNACCEPTABLE_CREDENTIAL.exception(rejected.failure().message());
            default -> cause;
        };
    }

    private static ScramMechanism mechanism(byte type) {
        return switch (org.apache.kafka.clients.admin.ScramMechanism.fromType(type)) {
            case SCRAM_SHA_256 -> ScramMechanism.SCRAM_SHA_256;
            case SCRAM_SHA_512 -> ScramMechanism.SCRAM_SHA_512;
            case UNKNOWN ->
                throw Errors.UNSUPPORTED_SASL_MECHANISM.exception(
                        "the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
        };
    }
}
