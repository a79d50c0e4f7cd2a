package io.murmur.engine;

import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.Clock;
import io.murmur.quorum.lease.LeaseHooks;
import io.murmur.quorum.transaction.TransactionRouter;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Hints;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;

/**
 * Test hooks that wrap the components of an {@link Engine}, to observe them or to inject mutants. The default methods
 * change nothing.
 */
public interface EngineTestHooks {

    /** The no-op hooks used in production. */
    EngineTestHooks NONE = new EngineTestHooks() {};

    /** Returns the clock that the node uses instead of {@code clock}. */
    default Clock clock(Clock clock) {
        return clock;
    }

    /** Wraps a shard's storage. */
    default Storage storage(Storage storage) {
        return storage;
    }

    /** Wraps the ring source of coordinators and replicas. */
    default RingSource rings(RingSource rings) {
        return rings;
    }

    /** Wraps the router through which a shard uses tag records and runs the steps of transactions. */
    default TransactionRouter router(TransactionRouter router) {
        return router;
    }

    /** Wraps the steps that remove unowned data. */
    default CleanupSteps cleanup(CleanupSteps steps) {
        return steps;
    }

    /** Wraps the writes through which a catch-up stores large copies. */
    default BulkWrites bulkWrites(BulkWrites writes) {
        return writes;
    }

    /** Wraps the promises that anti-entropy and key listings update. */
    default PaxosPromises promises(PaxosPromises promises) {
        return promises;
    }

    /** Returns the wrappers of a shard's read leases. */
    default LeaseHooks leases() {
        return LeaseHooks.NONE;
    }

    /** Wraps the hint store. */
    default Hints hints(Hints hints) {
        return hints;
    }

    /** Wraps the observer that is notified of each cell change. */
    default CellObserver observer(CellObserver observer) {
        return observer;
    }

    /** Returns whether anti-entropy rounds run automatically. */
    default boolean isAntiEntropyEnabled() {
        return true;
    }

    /** Wraps the component that bootstraps partitions. */
    default PartitionSyncs syncs(PartitionSyncs syncs) {
        return syncs;
    }

    /** Wraps the cluster operations of the page store. */
    default AtomicBackend pageCluster(AtomicBackend cluster) {
        return cluster;
    }

    /** Wraps the observer that reports changes to subscribed nodes. */
    default CellObserver reportObserver(CellObserver observer) {
        return observer;
    }

    /** Wraps the observer that records when keys have changed, for multi-key reads. */
    default CellObserver lastChangeObserver(CellObserver observer) {
        return observer;
    }

    /** Wraps the observers through which the sweepers of pages and of expiries learn of writes. */
    default CellObserver sweepObserver(CellObserver observer) {
        return observer;
    }

    /** Returns whether unreachable pages, expired elements and old decision records are deleted. */
    default boolean isSweepingEnabled() {
        return true;
    }
}
