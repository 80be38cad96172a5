package dev.balsa.kafka.protocol;

import static dev.balsa.broker.security.access.AclOperation.ALTER;
import static dev.balsa.broker.security.access.AclOperation.ALTER_CONFIGS;
import static dev.balsa.broker.security.access.AclOperation.CLUSTER_ACTION;
import static dev.balsa.broker.security.access.AclOperation.CREATE;
import static dev.balsa.broker.security.access.AclOperation.DELETE;
import static dev.balsa.broker.security.access.AclOperation.DESCRIBE;
import static dev.balsa.broker.security.access.AclOperation.DESCRIBE_CONFIGS;
import static dev.balsa.broker.security.access.AclOperation.IDEMPOTENT_WRITE;
import static dev.balsa.broker.security.access.AclOperation.READ;
import static dev.balsa.broker.security.access.AclOperation.WRITE;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import java.util.List;

/**
 * The rights of a request's principal as bit sets (KIP-430), which are empty for a resource that it may not describe.
 * The admin client of kafka-python always asks for them, and fails if a response omits them.
 */
public record AuthorizedOperations(Access access) {
    public static AuthorizedOperations of(KafkaRequest request) throws FailureException {
        return new AuthorizedOperations(request.api().access().of(request));
    }

    public int onCluster() {
        return bits(
                Resource.CLUSTER,
                List.of(CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE));
    }

    public int onTopic(String name) {
        return bits(
                Resource.topic(name),
                List.of(READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS));
    }

    public int onGroup(String name) {
        return bits(Resource.group(name), List.of(READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS));
    }

    private int bits(Resource resource, List<AclOperation> operations) {
        int bits = 0;
        for (AclOperation operation : operations) {
            if (access.allows(operation, resource)) {
                bits |= 1
                        << org.apache.kafka.common.acl.AclOperation.valueOf(operation.name())
                                .code();
            }
        }
        return access.allows(DESCRIBE, resource) ? bits : 0;
    }
}
