package dev.balsa.broker.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.objectstore.NoObjectStorage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.PooledObjectStorage;
import dev.balsa.log.io.DirectoryObjectStore;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreProvider;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ServiceLoader;

/** Opens the configured object store without contacting it, so that a broker starts while the store is down. */
final class ObjectStores {
    private ObjectStores() {}

    static ObjectStorage open(
            BrokerConfig config,
            BrokerDependencies dependencies,
            BrokerStorage storage,
            BrokerThreads threads,
            ResourceStack resources)
            throws IOException {
        ObjectKeys keys = new ObjectKeys(storage.identity().clusterId());
        String url = config.get(BrokerKeys.OBJECT_STORE_URL);
        ObjectStore supplied = dependencies.platform().objectStore().orElse(null);
        if (supplied == null && url.isEmpty()) {
            return new NoObjectStorage(keys, storage.identity().brokerId());
        }
        Duration timeout = Duration.ofMillis(config.get(BrokerKeys.OBJECT_STORE_TIMEOUT_MS));
        return resources.add(
                "object store",
                new PooledObjectStorage(
                        supplied == null ? open(URI.create(url), timeout, config, dependencies) : supplied,
                        url.isEmpty() ? "memory:" : url,
                        keys,
                        timeout,
                        dependencies.platform()::workers,
                        dependencies.clock()::nanos,
                        threads::scheduleUnlessStopped));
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
        throw new IOException("object.store.url is " + url + ", which needs balsa-s3 on the class path");
    }
}
