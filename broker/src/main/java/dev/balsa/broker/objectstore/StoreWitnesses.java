package dev.balsa.broker.objectstore;

import dev.balsa.proto.internal.v1.FindObjectResponse;
import dev.balsa.proto.internal.v1.StoredObject;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * The other nodes, as far as they have a say in the object store. Thread-safe and non-blocking.
 *
 * @param isDead whether neither the active controller nor this node can reach a node
 * @param find asks another node to look for an object
 * @param suspects as {@link ObjectStorage#suspect}
 */
public record StoreWitnesses(
        IntPredicate isDead,
        BiFunction<Integer, StoredObject, CompletableFuture<FindObjectResponse>> find,
        Consumer<String> suspects) {}
