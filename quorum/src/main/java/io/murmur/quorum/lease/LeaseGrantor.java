package io.murmur.quorum.lease;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.LeaseMessage.Keys;
import io.murmur.peer.LeaseMessage.Range;
import io.murmur.peer.LeaseMessage.Scope;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.lease.GrantedTerm.Holder;
import io.murmur.quorum.lease.GrantedTerm.Recall;
import io.murmur.spi.HeapShare;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Grants and recalls read leases, and ends the terms of the holders that do not answer. */
public final class LeaseGrantor implements GrantedLeases {

    /** Outstanding recalls are repeated and terms are checked at this interval. */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    /** Limits the messages to a holder that is down. */
    private static final int MAX_REPEATED_RECALLS = 64;

    private final QuorumEnvironment environment;
    private final Counters<QuorumCounter> counters;
    private final long maxBytes;
    private final Map<Holder, GrantedTerm> terms = new LinkedHashMap<>();
    private final WaitingChanges waiting = new WaitingChanges(change -> isLeased(change.key(), change.version()));
    private final Multiset<Key> rangeWrites = HashMultiset.create();
    private final SlowHolders slowHolders = new SlowHolders();

    /** The time at which the terms of the previous process run out; null once that has happened. */
    private @Nullable Long inheritedUntilNanos;

    private boolean isCheckScheduled;

    public LeaseGrantor(QuorumEnvironment environment, QuorumSettings settings, Counters<QuorumCounter> counters) {
        this.environment = environment;
        this.counters = counters;
        this.maxBytes = settings.bytes(HeapShare.READ_LEASES) / 2;
    }

    // ---- granting

    @Override
    public long grant(NodeId from, Key key, LeaseMessage.Ask ask) {
        Key range = environment.rangeTombstoneOf(key);
        long now = now();
        if (waiting.contains(key)
                || waiting.contains(range)
                || rangeWrites.contains(range)
                || slowHolders.isBanned(from, now)
                || !tryMakeSpace(now)) {
            return LeaseMessage.NO_TERM;
        }
        Holder holder = new Holder(from, ask.holder());
        GrantedTerm term = terms.get(holder);
        if (term == null || term.hasEnded(epoch(), now)) {
            terms.values().removeIf(old -> old.hasEnded(epoch(), now));
            term = new GrantedTerm(holder, environment.calls().nextId(), epoch(), now);
            terms.put(holder, term);
        }
        if (!tryExtend(term, now)) {
            return LeaseMessage.NO_TERM;
        }
        term.add(key, range, ask.sequence());
        return term.id();
    }

    private boolean tryExtend(GrantedTerm term, long nowNanos) {
        boolean canExtend = term.canExtend(epoch(), nowNanos)
                && !slowHolders.isBanned(term.holder().node(), nowNanos);
        if (canExtend) {
            term.extend(nowNanos);
        }
        return canExtend;
    }

    /** Holders drop leases without a release, so memory is reclaimed by letting the largest term run out. */
    private boolean tryMakeSpace(long nowNanos) {
        if (bytes() >= maxBytes) {
            terms.values().removeIf(term -> !term.isRunning(nowNanos));
            if (bytes() >= maxBytes && !terms.isEmpty()) {
                Collections.max(terms.values(), Comparator.comparingLong(GrantedTerm::bytes))
                        .makeFinal();
                return false;
            }
        }
        return true;
    }

    private long bytes() {
        long bytes = 0;
        for (GrantedTerm term : terms.values()) {
            bytes += term.bytes();
        }
        return bytes;
    }

    @Override
    public void onRangeWriteStarted(Key rangeTombstone) {
        rangeWrites.add(rangeTombstone);
    }

    @Override
    public void onRangeWriteEnded(Key rangeTombstone) {
        rangeWrites.remove(rangeTombstone);
    }

    // ---- changes

    @Override
    public boolean delays(Key key, Version version) {
        return waiting.precedesCaller(key) || isLeased(key, version);
    }

    @Override
    public boolean hasWaiting(Key key) {
        return waiting.precedesCaller(key);
    }

    /** Returns whether a lease rules out a change. Recalls those whose term has run out, so that it is not revived. */
    private boolean isLeased(Key key, Version version) {
        boolean isLeased = inheritedNanos() > 0;
        if (!terms.isEmpty()) {
            Scope scope = scopeOf(key, version);
            for (GrantedTerm term : terms.values()) {
                if (term.covers(scope)) {
                    if (term.isRunning(now())) {
                        isLeased = true;
                    } else {
                        recall(term, scope, key.slot());
                    }
                }
            }
        }
        return isLeased;
    }

    private static Scope scopeOf(Key key, Version version) {
        return RangeTombstone.isKey(key) ? new Range(key, version) : new Keys(key.hashCode());
    }

    @Override
    public void await(List<Change> changes, Runnable task) {
        counters.increment(QuorumCounter.LEASE_WAITS);
        waiting.add(changes, task);
        for (Change change : changes) {
            Scope scope = scopeOf(change.key(), change.version());
            for (GrantedTerm term : terms.values()) {
                if (term.covers(scope)) {
                    recall(term, scope, change.key().slot());
                }
            }
        }
        scheduleCheck();
    }

    private void recall(GrantedTerm term, Scope scope, int slot) {
        if (term.recalls().putIfAbsent(scope, new Recall(slot, now())) == null) {
            send(term, slot, new LeaseMessage.Recall(scope));
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            environment.timers().after(CHECK_INTERVAL, this::check);
        }
    }

    private void check() {
        isCheckScheduled = false;
        long now = now();
        for (GrantedTerm term : List.copyOf(terms.values())) {
            if (term.tryTimeOut(now)) {
                counters.increment(QuorumCounter.LEASE_TIMEOUTS);
                slowHolders.ban(term.holder().node(), now);
            }
            if (term.hasEnded(epoch(), now)) {
                terms.remove(term.holder());
            } else if (!term.recalls().isEmpty()) {
                repeatRecalls(term, now);
                scheduleCheck();
            }
        }
        if (!waiting.isEmpty()) {
            scheduleCheck();
            waiting.runAllReady();
        }
    }

    private void repeatRecalls(GrantedTerm term, long nowNanos) {
        for (Map.Entry<Scope, Recall> recall : Iterables.limit(term.recalls().entrySet(), MAX_REPEATED_RECALLS)) {
            if (nowNanos - recall.getValue().sinceNanos() >= CHECK_INTERVAL.toNanos()) {
                send(term, recall.getValue().slot(), new LeaseMessage.Recall(recall.getKey()));
            }
        }
    }

    @Override
    public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToGrantor body) {
        GrantedTerm term = terms.get(new Holder(from, message.id()));
        if (term == null) {
            return;
        }
        switch (body) {
            case LeaseMessage.Release(Scope scope, long sequence) -> {
                Recall recall = term.recalls().get(scope);
                term.release(scope, sequence);
                if (recall != null) {
                    if (term.isRunning(now())) {
                        slowHolders.onRelease(from, recall.sinceNanos(), now());
                    }
                    waiting.runReady(
                            switch (scope) {
                                case Keys keys -> keys.hash();
                                case Range range -> range.key().hashCode();
                            });
                }
            }
            case LeaseMessage.Renew(long id, long sequence) -> {
                if (id == term.id() && tryExtend(term, now())) {
                    send(term, message.slot(), new LeaseMessage.Renewed(id, sequence));
                }
            }
            case LeaseMessage.Resign _ -> {
                terms.remove(term.holder());
                waiting.runAllReady();
            }
        }
    }

    // ---- restarts and ring changes

    @Override
    public void honourTermsBefore(long stoppedNanos) {
        inheritedUntilNanos = stoppedNanos + TERM.toNanos();
    }

    private long inheritedNanos() {
        long nanos = inheritedUntilNanos == null ? 0 : inheritedUntilNanos - now();
        if (nanos <= 0) {
            inheritedUntilNanos = null;
        }
        return nanos;
    }

    @Override
    public void afterTermsOfOlderRings(Runnable task) {
        long now = now();
        long epoch = epoch();
        terms.values().removeIf(term -> term.hasEnded(epoch, now));
        long nanos = inheritedNanos();
        for (GrantedTerm term : terms.values()) {
            nanos = term.epoch() == epoch ? nanos : Math.max(nanos, term.remainingNanos(now));
        }
        if (nanos > 0) {
            environment.timers().after(nanos, task);
        } else {
            task.run();
        }
    }

    private void send(GrantedTerm term, int slot, LeaseMessage.ToHolder body) {
        environment
                .network()
                .send(term.holder().node(), new LeaseMessage(term.holder().id(), slot, body));
    }

    private long epoch() {
        return environment.ring().current().epoch();
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }
}
