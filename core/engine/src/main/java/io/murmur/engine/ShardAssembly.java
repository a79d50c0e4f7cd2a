package io.murmur.engine;

import io.murmur.antientropy.OwnReplica;
import io.murmur.antientropy.SyncEnvironment;
import io.murmur.antientropy.SyncShard;
import io.murmur.cluster.Hints;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.engine.EngineEnvironment.OfShard;
import io.murmur.handoff.HintEnvironment;
import io.murmur.model.NodeId;
import io.murmur.quorum.BudgetShares;
import io.murmur.quorum.QuorumEnvironment;
import io.murmur.quorum.QuorumShard;
import io.murmur.storage.ReplicaStore;

/** Assembly of a shard of a node: its storage, coordinators and replica, hints and repair. */
final class ShardAssembly {

    private ShardAssembly() {}

    static EngineShard shard(
            int index,
            EngineSettings settings,
            EngineEnvironment environment,
            Interception interception,
            RingSource rings,
            BudgetShares shares,
            ReplicaStore store) {
        OfShard world = environment.shards().get(index);
        NodeId self = settings.self().id();
        Storage storage = interception.storage(store.shard(index));
        PeerCalls calls = new PeerCalls(index, rings, world.random());
        ShardHints hints = new ShardHints(
                new HintEnvironment(
                        self,
                        environment.clock(),
                        world.loop().timers(),
                        world.network(),
                        calls,
                        world.liveness(),
                        world.random(),
                        rings,
                        environment.disk(),
                        environment.hints(),
                        world.loop(),
                        environment.fatal()),
                settings.hints().apply(index));
        QuorumShard quorum = new QuorumShard(
                new QuorumEnvironment(
                        self,
                        environment.clock(),
                        world.loop().timers(),
                        world.network(),
                        calls,
                        storage,
                        world.liveness(),
                        world.random(),
                        interception.rings(rings),
                        interception.hints(settings.keepsHints() ? hints : Hints.NONE)),
                settings.quorum().apply(index),
                shares,
                store.greatestTimestamp(),
                store.greatestPromise());
        SyncShard sync = new SyncShard(
                new SyncEnvironment(
                        self,
                        environment.clock(),
                        world.loop().timers(),
                        world.network(),
                        calls,
                        new OwnReplica(
                                storage,
                                store.purgeBoundaries(index),
                                store.rebuild(index),
                                quorum.promises(),
                                observer -> store.observe(
                                        index,
                                        interception
                                                .observer(observer)
                                                .and(quorum.expiries())
                                                .and(quorum.decisionPause())
                                                .and(quorum.changeReporter()))),
                        world.liveness(),
                        world.random(),
                        rings),
                settings.sync().apply(index),
                hints);
        KeyReplicas copies = new KeyReplicas(
                new KeyReplicas.Environment(
                        environment.clock(), world.loop().timers(), world.network(), calls, world.liveness(), rings),
                settings.copiesTimeout());
        return new EngineShard(
                index,
                world.loop(),
                world.liveness(),
                environment.clock(),
                storage,
                calls,
                quorum,
                sync,
                hints,
                copies,
                interception.hasRounds());
    }
}
