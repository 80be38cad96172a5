package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Follows the pages of one listing, which may repeat keys: rclone 1.73.3 starts again at the first key if the one that
 * it should continue after has been deleted. It uses only the server's continuation tokens and never {@code
 * start-after}, after which SeaweedFS 4.18 can list nothing. Not thread-safe.
 */
public final class ListingPages {
    private static final int MAX_REPEATS = 16;

    private final String prefix;
    private final Map<String, Integer> requests = new HashMap<>();
    private String token = "";
    private boolean hasNext = true;
    private boolean isDoubtful;

    /** @param prefix ends with a slash */
    public ListingPages(String prefix) {
        this.prefix = prefix;
    }

    public boolean hasNext() {
        return hasNext;
    }

    /** Why the pages so far may lack objects, with the remedy. */
    public Optional<String> doubt() {
        return isDoubtful
                ? Optional.of("the broker may not list the versions in the bucket, and without them some servers omit"
                        + " objects; allow s3:ListBucketVersions")
                : Optional.empty();
    }

    /** Blocks. Fails if the server keeps going in a circle. */
    public List<ObjectStore.Listed> next(ObjectStore store) throws IOException {
        if (requests.merge(token, 1, Integer::sum) > MAX_REPEATS) {
            throw StorePool.unavailable("the listing of " + prefix + " keeps starting again; check the server");
        }
        ObjectStore.Page page = store.list(prefix, token);
        token = page.nextToken();
        hasNext = !token.isEmpty();
        isDoubtful |= page.isDoubtful();
        return page.objects().stream()
                .filter(object -> object.key().startsWith(prefix))
                .toList();
    }
}
