package dev.balsa.broker.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.StoreRegistrar;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.objectstore.AbsentStore;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.PooledObjectStorage;
import dev.balsa.broker.objectstore.SharedObjectStorage;
import dev.balsa.broker.objectstore.SourceStores;
import dev.balsa.log.io.DirectoryObjectStore;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreProvider;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Opens the configured object store without contacting it, so that a broker starts while the store is down. */
final class ObjectStores {
    final ObjectStorage objects;
    private final @Nullable StoreRegistrar registrar;

    ObjectStores(
            BrokerConfig config,
            BrokerDependencies dependencies,
            BrokerStorage storage,
            MetadataSource metadata,
            BrokerThreads threads,
            ResourceStack resources)
            throws IOException {
        ObjectKeys keys = new ObjectKeys(storage.identity().clusterId());
        int brokerId = storage.identity().brokerId();
        String url = config.get(BrokerKeys.OBJECT_STORE_URL);
        BrokerPlatform platform = dependencies.platform();
        Optional<ObjectStore> supplied = platform.objectStore();
        Duration timeout = Duration.ofMillis(config.get(BrokerKeys.OBJECT_STORE_TIMEOUT_MS));
        MonotonicClock clock = dependencies.clock();
        SourceStores.Opener opener = other -> open(URI.create(other), timeout, config, dependencies);
        var pooled = new PooledObjectStorage(
                supplied.isPresent() ? supplied.get() : url.isEmpty() ? new AbsentStore(brokerId) : opener.open(url),
                new SourceStores(other -> supplied.isPresent() ? platform.sourceStore(other) : opener.open(other)),
                supplied.isPresent() && url.isEmpty() ? "memory:" : url,
                keys,
                timeout,
                platform::workers,
                clock::nanos,
                threads::scheduleUnlessStopped);
        resources.add("object store", pooled);
        if (pooled.url().isEmpty()) {
            objects = pooled;
            registrar = null;
            return;
        }
        List<Integer> initialControllers =
                storage.controllers().stream().map(ControllerVoter::brokerId).toList();
        var shared = new SharedObjectStorage(
                pooled,
                brokerId,
                () -> expected(metadata.image(), initialControllers),
                () -> metadata.image().isStoreFrozen(),
                clock::nanos,
                threads::scheduleUnlessStopped);
        objects = shared;
        registrar = new StoreRegistrar(shared, clock, dependencies.ids());
    }

    void tick(Controller controller, MetadataImage image) {
        if (registrar != null && objects instanceof SharedObjectStorage shared && image.isInitialized()) {
            registrar.tick(controller, image);
            shared.tick();
        }
    }

    private static SharedObjectStorage.Expected expected(MetadataImage image, List<Integer> initialControllers) {
        // In a new cluster, the first broker to register must not be a majority by itself.
        Set<Integer> nodes = new TreeSet<>(image.membership().controllersOr(initialControllers));
        nodes.addAll(image.brokers().keySet());
        nodes.removeIf(image::isDecommissioned);
        return new SharedObjectStorage.Expected(image.backups().storeId(), List.copyOf(nodes));
    }

    private static ObjectStore open(URI url, Duration timeout, BrokerConfig config, BrokerDependencies dependencies)
            throws IOException {
        if ("file".equals(url.getScheme())) {
            // The store is not one of the broker's disks, so their injected faults do not apply.
            return new DirectoryObjectStore(
                    new NioFileIo(), Path.of(url.getPath()), dependencies.wallClock(), dependencies.seeds());
        }
        for (ObjectStoreProvider provider : ServiceLoader.load(ObjectStoreProvider.class)) {
            if (provider.scheme().equals(url.getScheme())) {
                String endpoint = config.get(BrokerKeys.OBJECT_STORE_S3_ENDPOINT);
                return provider.open(new ObjectStoreProvider.Settings(
                        url,
                        endpoint,
                        config.get(BrokerKeys.OBJECT_STORE_S3_REGION),
                        config.get(BrokerKeys.OBJECT_STORE_S3_PATH_STYLE).orElse(!endpoint.isEmpty()),
                        // Only frees the thread. The pool must time out first, to fail the queued tasks too.
                        timeout.plus(timeout.dividedBy(4))));
            }
        }
        throw new ObjectStoreException(
                ObjectStoreException.Kind.MISCONFIGURED,
                "the object store " + url + " needs balsa-s3 on the class path");
    }
}
