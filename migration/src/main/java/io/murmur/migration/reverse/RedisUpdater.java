package io.murmur.migration.reverse;

import static io.murmur.migration.redis.RedisConnection.command;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.cluster.StoredState;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.data.SizedBatches;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes Murmur's states of keys to Redis. It remembers the roots of the large values that it has written, and sends
 * only the differences to their next versions. Not thread-safe.
 */
final class RedisUpdater {
    /** Smaller values are replaced, which needs no round trip of its own. */
    private static final int MIN_DIFFERENCE_BYTES = 16 << 10;

    private static final int MAX_ROOT_BYTES = 64 << 20;
    private static final int MAX_PAGE_BYTES = 32 << 20;

    private final MurmurDataset murmur;
    private final RedisDataset redis;
    private final RedisMasters masters;

    /** The values that Redis has acknowledged. A key is removed before each write, whose outcome may stay unknown. */
    private final Cache<DatabaseKey, TypedValue> roots = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_ROOT_BYTES)
            .weigher((DatabaseKey key, TypedValue root) -> key.name().length + root.length())
            .build();

    /** The new pages of one comparison are the old pages of the next. */
    private final Cache<PageName, Page> recentPages = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_PAGE_BYTES)
            .weigher((PageName name, Page page) -> page.content().length)
            .build();

    RedisUpdater(MurmurDataset murmur, RedisDataset redis, RedisMasters masters) {
        this.murmur = murmur;
        this.redis = redis;
        this.masters = masters;
    }

    /**
     * Writes a {@linkplain SizedBatches batch} of distinct keys, and returns the states that Redis then has. A state whose
     * pages have been deleted is replaced with a later one.
     */
    List<StoredState> write(List<StoredState> batch) throws IOException, InterruptedException {
        List<StoredState> written = new ArrayList<>();
        List<RedisKeyState> replacements = new ArrayList<>();
        for (StoredState state : batch) {
            TypedValue before = roots.asMap().remove(state.key());
            if (before != null && trySendDifference(before, state)) {
                written.add(state);
            } else {
                MurmurDataset.Download download = murmur.download(state);
                replacements.add(download.state());
                written.add(download.stored());
            }
        }
        redis.write(replacements);
        for (StoredState state : written) {
            TypedValue value = state.value();
            if (value != null && value.isPaged() && state.totalBytes() >= MIN_DIFFERENCE_BYTES) {
                roots.put(state.key(), value);
            }
        }
        return written;
    }

    private boolean trySendDifference(TypedValue before, StoredState state) throws IOException {
        TypedValue after = state.value();
        List<byte[][]> commands = after == null ? null : difference(state.key(), before, after);
        if (commands == null) {
            return false;
        }
        byte[] name = state.key().name();
        long expiresAtMillis = state.keyExpiresAtMillis();
        commands.add(
                expiresAtMillis == Cell.NEVER
                        ? command("PERSIST", name)
                        : command("PEXPIREAT", name, RedisValue.Field.unixMillisOf(expiresAtMillis)));
        return masters.tryChange(state.key(), commands);
    }

    /** Returns the commands for a change, or null if it has no simple form or a page has been deleted. */
    private @Nullable List<byte[][]> difference(DatabaseKey key, TypedValue before, TypedValue after)
            throws IOException {
        MemoryPages pages = new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(0, 0, 0));
        while (true) {
            try {
                return DifferenceCommands.between(key.name(), before, after, pages);
            } catch (MissingPages e) {
                if (!tryFetch(key, e.names(), pages)) {
                    return null;
                }
            }
        }
    }

    private boolean tryFetch(DatabaseKey key, List<PageName> names, MemoryPages pages) throws IOException {
        recentPages.getAllPresent(names).values().forEach(pages::add);
        List<PageName> missing = new ArrayList<>(names);
        while (true) {
            missing.removeIf(pages.pages()::containsKey);
            if (missing.isEmpty()) {
                return true;
            }
            List<Page> fetched = murmur.readPages(key, missing);
            if (fetched.isEmpty()) {
                return false;
            }
            for (Page page : fetched) {
                pages.add(page);
                recentPages.put(page.name(), page);
            }
        }
    }

    /** Forgets which values Redis has. */
    void reset() {
        roots.invalidateAll();
    }
}
