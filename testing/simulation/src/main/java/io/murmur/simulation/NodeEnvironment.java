package io.murmur.simulation;

import io.murmur.cluster.Disk;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Loop;
import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The world as one life of one simulated node sees it. After the node's crash none of it does anything any more: the next life gets
 * seams of its own, over the same disk.
 *
 * @param id the node's, the same in all its lives
 * @param clock wall time with the node's skew and jumps; monotonic time with an origin of this life's own
 * @param network to nodes and clients
 * @param disk the node's; what was synced outlives a crash
 * @param shards event loops, as many as a process may want: what comes from the network is a task of the first
 * @param control the loop of what goes on once for the whole node
 * @param log the commit log's thread: one task at a time, each taking as long as an fsync
 * @param background the pool for table reads, flushes and compactions: tasks may overtake one another
 * @param random the life's own stream
 * @param fatal ends this life at once, by throwing out of the current task; the node is started again later
 * @param liveness the belief that lags behind the facts
 * @param ring the current ring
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

    /** Returns the first of the event loops: the only one of a process of one shard. */
    public Loop shard() {
        return shards.get(0);
    }

    /** Returns the timers of the first event loop. */
    public Timers timers() {
        return shard().timers();
    }

    /** The same with another disk, one that makes a planted mistake. */
    public NodeEnvironment withDisk(Disk another) {
        return new NodeEnvironment(
                id, clock, network, another, shards, control, log, background, random, fatal, liveness, ring);
    }

    /** The same with another network, one that makes a planted mistake. */
    public NodeEnvironment withNetwork(Network another) {
        return new NodeEnvironment(
                id, clock, another, disk, shards, control, log, background, random, fatal, liveness, ring);
    }
}
