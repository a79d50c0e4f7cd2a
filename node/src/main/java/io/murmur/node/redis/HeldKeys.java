package io.murmur.node.redis;

import io.murmur.cluster.Storage;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.node.Node;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Keys of one slot that this node itself holds. */
final class HeldKeys {

    /** Keys looked at in one turn of a loop. */
    private static final int PAGE = 1000;

    private final Node node;
    private final String cache;
    private final int slot;
    private final Predicate<byte[]> each;
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();

    private HeldKeys(Node node, String cache, int slot, Predicate<byte[]> each) {
        this.node = node;
        this.cache = cache;
        this.slot = slot;
        this.each = each;
    }

    /**
     * Goes through those of a cache.
     *
     * @param each told of one after another, until it returns false; on the slot's shard
     * @return whether it was told of all
     */
    static CompletableFuture<Boolean> ofSlot(Node node, String cache, int slot, Predicate<byte[]> each) {
        HeldKeys keys = new HeldKeys(node, cache, slot, each);
        EngineShard shard = node.shards().get(node.shardOfSlot(slot));
        shard.loop().execute(() -> keys.scan(shard, null));
        return keys.done;
    }

    private void scan(EngineShard shard, @Nullable Key after) {
        node.store().shard(shard.index()).scan(slot, slot, after, PAGE, outcome -> {
            switch (outcome) {
                case Storage.ScanOutcome.Page page -> take(shard, page);
                case Storage.ScanOutcome.Refused refused ->
                    done.completeExceptionally(new IllegalStateException(refused.detail()));
            }
        });
    }

    private void take(EngineShard shard, Storage.ScanOutcome.Page page) {
        long now = node.clock().wallMillis();
        for (Storage.Entry entry : page.entries()) {
            if (entry.key().cache().equals(cache)
                    && Cell.visible(entry.cell(), now) != null
                    && !each.test(entry.key().bytes())) {
                done.complete(false);
                return;
            }
        }
        if (page.more() && !page.entries().isEmpty()) {
            Key last = page.entries().get(page.entries().size() - 1).key();
            shard.loop().execute(() -> scan(shard, last));
        } else {
            done.complete(true);
        }
    }
}
