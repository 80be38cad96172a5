package dev.balsa.s3;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreProvider;

/** Opens the stores of {@code s3://bucket/prefix} URLs. */
public final class S3Provider implements ObjectStoreProvider {
    @Override
    public String scheme() {
        return "s3";
    }

    @Override
    public ObjectStore open(ObjectStoreProvider.Settings settings) {
        return new S3ObjectStore(settings);
    }
}
