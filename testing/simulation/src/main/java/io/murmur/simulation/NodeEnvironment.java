package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Liveness;
import io.murmur.spi.Loop;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The simulated resources of one process. They stop working when the process exits. After a restart, the node gets a
 * new environment with the same disk.
 *
 * @param id the node's ID, which is stable across restarts
 * @param clock wall time with the node's skew and jumps, and monotonic time with a per-process origin
 * @param network sends messages to nodes and clients
 * @param disk the node's disk, on which synced data survives a crash
 * @param shards the available event loops. Messages arrive on the first
 * @param control the event loop for node-wide tasks
 * @param log the commit log thread, on which each task takes as long as an fsync
 * @param background the pool for SSTable reads, flushes and compactions, which may reorder tasks
 * @param random the random generator of this process
 * @param fatal terminates the process by throwing from the current task. The node restarts later
 * @param liveness a failure detector that notices crashes and network cuts after a delay
 * @param ring supplies the current ring
 */
public record NodeEnvironment(
        NodeId id,
        Clock clock,
        Network network,
        Disk disk,
        List<Loop> shards,
        Loop control,
        Executor log,
        Executor background,
        RandomGenerator random,
        Fatal fatal,
        Liveness liveness,
        Supplier<Ring> ring) {

    /** Returns the first shard's event loop, on which messages arrive. */
    public Loop shard() {
        return shards.get(0);
    }

    /** Returns the timers of the first event loop. */
    public Timers timers() {
        return shard().timers();
    }

    /** Returns a copy with a different disk, for injecting a mutant. */
    public NodeEnvironment withDisk(Disk replacement) {
        return new NodeEnvironment(
                id, clock, network, replacement, shards, control, log, background, random, fatal, liveness, ring);
    }

    /** Returns a copy with a different network, for injecting a mutant. */
    public NodeEnvironment withNetwork(Network replacement) {
        return new NodeEnvironment(
                id, clock, replacement, disk, shards, control, log, background, random, fatal, liveness, ring);
    }

    /** Returns a copy with a different random generator, for injecting a mutant. */
    public NodeEnvironment withRandom(RandomGenerator replacement) {
        return new NodeEnvironment(
                id, clock, network, disk, shards, control, log, background, replacement, fatal, liveness, ring);
    }
}
