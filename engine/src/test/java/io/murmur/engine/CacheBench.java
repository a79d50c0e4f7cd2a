package io.murmur.engine;

import io.murmur.engine.size.NodeSizes;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.DeadlineIndex;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A {@link ShardTestBench} whose shard also has eviction, expiry and change reporting. */
public final class CacheBench extends ShardTestBench {

    private static final Duration STEP = Duration.ofMillis(100);

    private static final DeadlineIndex NO_DEADLINES =
            (index, first, last, after, limit, callback) -> callback.accept(List.of());

    public final CacheShard cache;

    public CacheBench() {
        this(Layouts.ring(3));
    }

    public CacheBench(Ring ring) {
        this(ring, UnaryOperator.identity());
    }

    public CacheBench(Ring ring, UnaryOperator<QuorumSettings> change) {
        this(ring, change, 1, 0, new NodeSizes());
    }

    /** @param sizes the same instance for all shards of the node */
    public CacheBench(
            Ring ring, UnaryOperator<QuorumSettings> change, long seed, long greatestTimestamp, NodeSizes sizes) {
        super(ring, change, seed, greatestTimestamp);
        cache = new CacheShard(
                environment, settings, shard, (name, slot) -> null, NO_DEADLINES, sizes, (cell, wallMillis) -> false);
        storage.observer = cache.sizeObserver();
    }

    /** Advances time. Meanwhile, live replicas report that they have no pinned cells when eviction asks for them. */
    @Override
    public void advance(Duration length) {
        Duration rest = length;
        do {
            Duration step = rest.compareTo(STEP) < 0 ? rest : STEP;
            super.advance(step);
            rest = rest.minus(step);
            answerListings();
        } while (rest.isPositive());
    }

    private void answerListings() {
        for (int index = 0; index < sent.size(); index++) {
            NodeId replica = sent.get(index).to();
            if (sent.get(index).message() instanceof SyncRequest.Heads request && request.cutoff() != 0) {
                sent.remove(index--);
                List<Optional<Version>> cleared =
                        Collections.nCopies(request.partitions().size(), Optional.empty());
                receive(
                        replica,
                        new SyncReply.HeadsReply(
                                request.id(), ring.epoch(), SyncReply.Shard.ONLY, cleared, List.of(), false));
            }
        }
    }

    @Override
    public void adopt(Ring next) {
        super.adopt(next);
        cache.ringChanged();
    }
}
