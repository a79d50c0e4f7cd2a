package io.murmur.cache.expiry;

import io.murmur.cache.feed.ChangeReporter;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reports expired values of caches that have {@link KeyEvent#EXPIRED} enabled or a change-feed consumer.
 *
 * <p>Expiry is otherwise passive: reads ignore an expired value, but nothing happens when it expires. So every replica
 * schedules a check when it stores a value. At the expiry time, the first live replica confirms with a quorum read that
 * the key is absent, and reports it. The others take over {@link #TAKE_OVER_AFTER} later if that replica is down. An
 * expiry is thus reported as long as a majority is alive, and may be reported twice if a node fails.
 *
 * <p>Only expiries within the {@link #HORIZON} are scheduled, which bounds memory. A periodic scan of the shard finds
 * later ones, and rebuilds the schedule after a restart. Nothing runs while no cache needs these events.
 *
 * <p>Confined to the shard's thread.
 */
public final class ExpiryNotifier implements CellObserver {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);

    private static final Duration HORIZON = Duration.ofMinutes(10);

    /**
     * Delay after which another replica checks whether it must report an expiry. Long enough to detect that the first
     * replica is down.
     */
    private static final Duration TAKE_OVER_AFTER = Duration.ofSeconds(10);

    /** Delay before a failed quorum read or scan is retried. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private static final int MAX_READS_IN_FLIGHT = 256;

    /** Bounds {@link #checkedAtMillis} during a long scan, which may then repeat older expiries. */
    private static final int MAX_REMEMBERED_CHECKS = 65_536;

    /** Pause after each scan page, as a multiple of the time that the page took. */
    private static final int PAUSE_FACTOR = 20;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final ChangeReporter reporter;
    private final TreeSet<Check> checks =
            new TreeSet<>(Comparator.comparingLong(Check::atMillis).thenComparing(Check::key));
    private final Map<Key, Check> checksByKey = new HashMap<>();
    /** The due time of each key's last check, oldest first, for as long as a scan could schedule that check again. */
    private final LinkedHashMap<Key, Long> checkedAtMillis = new LinkedHashMap<>();

    private Consumer<Key> listener = key -> {};

    /** Names of the caches whose expiries are reported. */
    private Set<String> watchedCaches = Set.of();

    /** Incremented when the set of caches changes, which cancels all earlier timers. */
    private int generation;

    private int readsInFlight;
    private long pageStartNanos;

    /** All expiries up to this time have been scheduled. */
    private long scheduledUntilMillis;

    /**
     * A scheduled check of whether a value has expired.
     *
     * @param isTakeover whether another replica was responsible for the first check
     */
    private record Check(long atMillis, Key key, Version lastChange, boolean isTakeover) {

        /** Returns whether a cell is the tombstone with which a read has replaced the expired value. */
        boolean isConfirmedBy(@Nullable Cell cell) {
            return cell instanceof Cell.Tombstone && cell.lastChange().equals(lastChange);
        }
    }

    /**
     * Creates a notifier, which is idle until {@link #cachesChanged} is called.
     *
     * @param reporter knows which caches have change-feed consumers, and receives their expiries
     */
    public ExpiryNotifier(
            QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum, ChangeReporter reporter) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
        this.reporter = reporter;
    }

    /** Sets the listener for expired keys of caches with {@link KeyEvent#EXPIRED}. */
    public void setListener(Consumer<Key> newListener) {
        listener = newListener;
    }

    /** Starts or stops reporting, according to the current cache settings and change-feed consumers. */
    public void cachesChanged() {
        Set<String> previous = watchedCaches;
        watchedCaches = settings.caches().all().stream()
                .filter(cache -> cache.events().contains(KeyEvent.EXPIRED) || reporter.reportsExpiriesOf(cache.name()))
                .map(CacheSettings::name)
                .collect(Collectors.toUnmodifiableSet());
        if (!watchedCaches.equals(previous)) {
            restart();
        }
    }

    private void restart() {
        generation++;
        checks.removeIf(due -> !watchedCaches.contains(due.key().cache()));
        checksByKey.keySet().removeIf(key -> !watchedCaches.contains(key.cache()));
        checkedAtMillis.keySet().removeIf(key -> !watchedCaches.contains(key.cache()));
        if (!watchedCaches.isEmpty()) {
            // Other replicas report expiries from this node's downtime, except recent ones that they left to this node.
            scheduledUntilMillis = environment.clock().wallMillis() - TAKE_OVER_AFTER.toMillis();
            scan();
            checkDue();
        }
    }

    // ---- scheduling

    @Override
    public void overwritten(Key key, Cell now, boolean isVisible) {
        boolean expires = now instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER;
        if ((expires || !checksByKey.isEmpty()) && key.isEntry() && watchedCaches.contains(key.cache())) {
            long nowMillis = environment.clock().wallMillis();
            schedule(key, now, nowMillis - TAKE_OVER_AFTER.toMillis(), nowMillis);
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // Nothing to do: each key is read again before its expiry is reported.
    }

    /**
     * Schedules the expiry notification for a cell, if it needs one.
     *
     * @param handledUntilMillis expiries up to this time have already been handled
     */
    private void schedule(Key key, Cell cell, long handledUntilMillis, long nowMillis) {
        Check previous = checksByKey.get(key);
        if (previous != null && !previous.isConfirmedBy(cell)) {
            checksByKey.remove(key);
            checks.remove(previous);
        }
        if (cell instanceof Cell.Live live
                && live.expiresAtMillis() > handledUntilMillis
                && live.expiresAtMillis() <= nowMillis + HORIZON.toMillis()) {
            add(new Check(live.expiresAtMillis(), key, live.lastChange(), false));
        }
    }

    private void add(Check due) {
        checks.add(due);
        checksByKey.put(due.key(), due);
    }

    /** Scans the shard page by page, and schedules a check for each value that expires within {@link #HORIZON}. */
    private void scan() {
        long nowMillis = environment.clock().wallMillis();
        int startGeneration = generation;
        SteppedScan.Cells cells = (first, last, after, limit, callback) -> {
            pageStartNanos = environment.clock().monotonicNanos();
            environment.storage().scan(first, last, after, limit, outcome -> {
                if (startGeneration == generation) {
                    callback.accept(outcome);
                }
            });
        };
        SteppedScan steps =
                new SteppedScan(cells.retrying(fault -> true, read -> runLater(RETRY_DELAY, read)), this::pause);
        steps.runForUserCaches(0, Slots.COUNT - 1, entry -> visit(entry, nowMillis), result -> {
            scheduledUntilMillis = nowMillis + HORIZON.toMillis();
            runLater(HORIZON.dividedBy(2), this::rescan);
        });
    }

    /** Scans the shard again for upcoming expiries, skipping caches that no longer need expiry events. */
    private void rescan() {
        int startGeneration = generation;
        cachesChanged();
        if (startGeneration == generation) {
            scan();
        }
    }

    private boolean visit(Storage.KeyedCell entry, long scanMillis) {
        Key key = entry.key();
        if (key.isEntry() && watchedCaches.contains(key.cache()) && !checksByKey.containsKey(key)) {
            long handledUntilMillis = Math.max(scheduledUntilMillis, checkedAtMillis.getOrDefault(key, Long.MIN_VALUE));
            schedule(key, entry.cell(), handledUntilMillis, scanMillis);
        }
        return true;
    }

    private void pause(Runnable nextStep) {
        runLater(Duration.ofNanos(PAUSE_FACTOR * (environment.clock().monotonicNanos() - pageStartNanos)), nextStep);
    }

    private void runLater(Duration delay, Runnable task) {
        int startGeneration = generation;
        environment.timers().after(delay, () -> {
            if (startGeneration == generation) {
                task.run();
            }
        });
    }

    // ---- notification

    private void checkDue() {
        long now = environment.clock().wallMillis();
        while (!checks.isEmpty() && checks.first().atMillis() <= now && readsInFlight < MAX_READS_IN_FLIGHT) {
            Check due = checks.pollFirst();
            checksByKey.remove(due.key());
            checkedAtMillis.putLast(due.key(), due.atMillis());
            CacheSettings cache = settings.caches().get(due.key().cache());
            if (cache != null) {
                checkDue(due, cache);
            }
        }
        forgetChecksUntil(Math.min(scheduledUntilMillis, now - TAKE_OVER_AFTER.toMillis()));
        runLater(CHECK_INTERVAL, () -> {
            if (environment.clock().wallMillis() < now - TAKE_OVER_AFTER.toMillis()) {
                // The node started with a fast clock, so its scan skipped values that have not expired yet.
                checkedAtMillis.clear();
                restart();
            } else {
                checkDue();
            }
        });
    }

    private void forgetChecksUntil(long millis) {
        while (checkedAtMillis.size() > MAX_REMEMBERED_CHECKS
                || (!checkedAtMillis.isEmpty() && checkedAtMillis.firstEntry().getValue() <= millis)) {
            checkedAtMillis.pollFirstEntry();
        }
    }

    private void checkDue(Check due, CacheSettings cache) {
        ReplicaPlan plan = quorum.plans().plan(due.key(), cache.replicas());
        boolean isFirst =
                plan.self() >= 0 && Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self();
        if (isFirst) {
            environment.storage().read(due.key(), outcome -> {
                // A value that was cleared or evicted in the meantime did not expire.
                if (outcome instanceof Storage.ReadOutcome.Found found
                        && (found.cell() instanceof Cell.Live || due.isConfirmedBy(found.cell()))) {
                    confirmExpiry(due, plan);
                }
            });
        } else if (plan.self() >= 0 && !due.isTakeover()) {
            add(new Check(due.atMillis() + TAKE_OVER_AFTER.toMillis(), due.key(), due.lastChange(), true));
        }
    }

    private void confirmExpiry(Check due, ReplicaPlan plan) {
        // A read at QUORUM would write a tombstone for each value.
        Consistency majority =
                new Consistency.Count(plan.rule(Consistency.QUORUM).requiredInCurrentList());
        readsInFlight++;
        long now = environment.clock().monotonicNanos();
        long deadlineNanos = now + settings.readTimeout().toNanos();
        quorum.coordinate(new ClientRequest.Get(0, 0, deadlineNanos, due.key(), majority), reply -> {
            readsInFlight--;
            ClientReply.Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Value value) {
                if (value.cell() == null) {
                    // Wait until the consumer's read finds the value expired on any node, and need not replace it.
                    environment
                            .timers()
                            .after(settings.maxClockDrift().multipliedBy(3), () -> reporter.expired(due.key()));
                    notifyListener(due.key());
                }
            } else if (watchedCaches.contains(due.key().cache()) && !checksByKey.containsKey(due.key())) {
                add(new Check(
                        environment.clock().wallMillis() + RETRY_DELAY.toMillis(),
                        due.key(),
                        due.lastChange(),
                        due.isTakeover()));
            }
        });
    }

    private void notifyListener(Key key) {
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache != null && cache.events().contains(KeyEvent.EXPIRED)) {
            listener.accept(key);
        }
    }
}
