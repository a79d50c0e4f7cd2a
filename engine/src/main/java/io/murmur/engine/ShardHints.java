package io.murmur.engine;

import io.murmur.antientropy.RepairListener;
import io.murmur.handoff.HintEnvironment;
import io.murmur.handoff.HintSettings;
import io.murmur.handoff.HintShard;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Hints;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a shard's hinted handoff to anti-entropy. Loads the stored hints once there is a ring, requests a repair of
 * each partition for which a hint could not be stored, and clears that request after the repair. Use it only on the
 * shard's thread.
 */
public final class ShardHints implements Hints, RepairListener {

    private static final Logger LOG = LoggerFactory.getLogger(ShardHints.class);

    private final HintEnvironment environment;
    private final HintSettings settings;

    /**
     * Partitions that need repair because a hint was dropped without reaching the hint store, with the monotonic time
     * of the last drop. An entry is removed only when a round that started after that drop succeeds. This prevents
     * repeated repair requests, each of which would start a round immediately.
     */
    private final Map<Integer, Long> lastDropNanos = new TreeMap<>();

    private @Nullable IntConsumer repairRequester;
    private @Nullable HintShard hintStore;
    private boolean hasStopped;

    public ShardHints(HintEnvironment environment, HintSettings settings) {
        this.environment = environment;
        this.settings = settings;
    }

    /**
     * Loads the stored hints in the background. Requires a ring. Until loading finishes, new hints are dropped and
     * their partitions are left to anti-entropy.
     *
     * @param repairRequester called with each partition that needs repair
     */
    public void open(IntConsumer repairRequester) {
        this.repairRequester = repairRequester;
        environment.blocking().execute(() -> {
            HintShard loaded;
            try {
                loaded = HintShard.open(environment, settings, this::onRepairNeeded);
            } catch (IOException | RuntimeException e) {
                LOG.error(
                        "cannot load the hints of shard {}; it stores no hints until the node restarts",
                        settings.shard(),
                        e);
                return;
            }
            environment.shard().execute(() -> start(loaded));
        });
    }

    private void start(HintShard loaded) {
        if (!hasStopped) {
            hintStore = loaded;
            loaded.start();
        }
    }

    private void onRepairNeeded(int partition) {
        requestRepair(partition);
        if (!isOwned(partition) && hintStore != null) {
            // The partition's owners repair it themselves, when the unreachable replica returns or at the next
            // scheduled round.
            hintStore.markRepaired(partition);
        }
    }

    private boolean isOwned(int partition) {
        Ring ring = environment.ring().current();
        return ring.isOwner(environment.self(), partition, ring.replicas());
    }

    private void requestRepair(int partition) {
        if (repairRequester != null) {
            repairRequester.accept(partition);
        }
    }

    @Override
    public void store(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
        if (hintStore == null) {
            drop(target, key, cell, callback);
        } else {
            hintStore.store(target, key, cell, callback);
        }
    }

    /** Implements {@link Hints#store} without storing the hint: leaves the write to a repair of its partition. */
    void drop(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
        int partition = environment.ring().current().partitionOf(key.slot());
        if (!isOwned(partition)
                || lastDropNanos.put(partition, environment.clock().monotonicNanos()) == null) {
            requestRepair(partition);
        }
        callback.accept(false);
    }

    /**
     * Drops the repair requests for partitions that this node no longer owns, since no local round would clear them.
     */
    public void ringChanged() {
        lastDropNanos.keySet().removeIf(partition -> !isOwned(partition));
        if (hintStore != null) {
            hintStore.ringChanged();
            for (int partition : hintStore.partitionsToRepair()) {
                if (!isOwned(partition)) {
                    hintStore.markRepaired(partition);
                }
            }
        }
    }

    @Override
    public void onCompleted(int partition, long startNanos) {
        Long dropNanos = lastDropNanos.get(partition);
        if (dropNanos != null && dropNanos - startNanos > 0) {
            requestRepair(partition);
        } else {
            lastDropNanos.remove(partition);
        }
        if (hintStore != null) {
            hintStore.markRepaired(partition, startNanos);
        }
    }

    /** Returns the hint store, or null if it has not been loaded. */
    public @Nullable HintShard hintStore() {
        return hintStore;
    }

    /** Stops storing and delivering hints. Runs the callback when all pending disk writes have finished. */
    public void stop(Runnable callback) {
        hasStopped = true;
        if (hintStore == null) {
            callback.run();
        } else {
            hintStore.stop(callback);
        }
    }
}
