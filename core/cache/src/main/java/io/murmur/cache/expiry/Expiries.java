package io.murmur.cache.expiry;

import io.murmur.cache.feed.ChangeReporter;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Storage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Level;
import io.murmur.model.Slots;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Expiries that somebody wants to hear of: those of caches with {@link KeyEvent#EXPIRED}, and of those that somebody follows, each told once its value is gone.
 *
 * <p><b>The problem.</b> A value that has expired is not removed: readers see that its time has passed, and nothing happens at that moment.
 *
 * <p><b>The idea.</b> Every owner of a key notes when its value expires, as soon as it holds it. Then the first living owner asks a majority whether the key is free, and
 * tells; the others look {@link #TAKE_OVER_AFTER} later whether the first owner is lost, and then do it in its place. So an expiry is told while any majority lives, and
 * may be told twice when a node is lost. Values that are to expire beyond the {@link #HORIZON} are noted by a walk over all that the shard holds, so that memory is
 * bounded by what expires soon, and nothing is missed after a restart. Nothing is done while no cache has such events. On the shard's thread.
 */
public final class Expiries implements CellObserver {

    private static final Duration LOOK_EVERY = Duration.ofMillis(50);

    private static final Duration HORIZON = Duration.ofMinutes(10);

    /** Time enough to find out that a node is lost. */
    private static final Duration TAKE_OVER_AFTER = Duration.ofSeconds(10);

    /** After a majority could not be asked. */
    private static final Duration ASK_AGAIN_AFTER = Duration.ofSeconds(1);

    private static final int MOST_ASKED = 256;

    /** Cells at a time. */
    private static final int PAGE = 256;

    /** So many times as long as a page took, none follows. */
    private static final int REST = 20;

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final QuorumShard quorum;
    private final ChangeReporter reporter;
    private final TreeSet<Due> dues =
            new TreeSet<>(Comparator.comparingLong(Due::atMillis).thenComparing(Due::key));
    private final Map<Key, Due> dueOf = new HashMap<>();
    private Consumer<Key> listener = key -> {};

    /** Names of caches with such events. */
    private Set<String> wanted = Set.of();

    /** How often it has begun: what was to go on before does not. */
    private int beginnings;

    private int asked;

    /** What expires until then has been noted. */
    private long notedUntilMillis;

    /**
     * Moment at which to look whether a value has gone.
     *
     * @param isOthers whether it was another owner's turn to tell
     */
    private record Due(long atMillis, Key key, boolean isOthers) {}

    /** @param reporter knows which caches are followed, and is told of their expiries */
    public Expiries(
            QuorumEnvironment environment, QuorumSettings settings, QuorumShard quorum, ChangeReporter reporter) {
        this.environment = environment;
        this.settings = settings;
        this.quorum = quorum;
        this.reporter = reporter;
    }

    /** Has somebody told of the keys whose values have expired, in caches with {@link KeyEvent#EXPIRED}. */
    public void tell(Consumer<Key> whom) {
        listener = whom;
    }

    /** Begins or ends, as the caches and their followers say now. */
    public void cachesChanged() {
        Set<String> former = wanted;
        wanted = settings.caches().all().stream()
                .filter(cache -> cache.events().contains(KeyEvent.EXPIRED) || reporter.reportsExpiriesOf(cache.name()))
                .map(CacheSettings::name)
                .collect(Collectors.toUnmodifiableSet());
        if (!wanted.equals(former)) {
            restart();
        }
    }

    private void restart() {
        beginnings++;
        dues.removeIf(due -> !wanted.contains(due.key().cache()));
        dueOf.keySet().removeIf(key -> !wanted.contains(key.cache()));
        if (!wanted.isEmpty()) {
            // What expired while this node was away is another's to tell, unless that left it to this one.
            notedUntilMillis = environment.clock().wallMillis() - TAKE_OVER_AFTER.toMillis();
            walk();
            look();
        }
    }

    // ---- what is noted

    @Override
    public void changed(Key key, @Nullable Cell former, Cell now) {
        boolean expires = now instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER;
        if ((expires || !dueOf.isEmpty()) && wanted.contains(key.cache())) {
            long nowMillis = environment.clock().wallMillis();
            note(key, now, nowMillis - TAKE_OVER_AFTER.toMillis(), nowMillis);
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isRead) {
        changed(key, null, written);
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        // Whoever is due is looked at once more before it is told of.
    }

    /** @param toldMillis what had expired by then has been told of */
    private void note(Key key, Cell cell, long toldMillis, long nowMillis) {
        Due former = dueOf.remove(key);
        if (former != null) {
            dues.remove(former);
        }
        if (cell instanceof Cell.Live live
                && live.expiresAtMillis() > toldMillis
                && live.expiresAtMillis() <= nowMillis + HORIZON.toMillis()) {
            add(new Due(live.expiresAtMillis(), key, false));
        }
    }

    private void add(Due due) {
        dues.add(due);
        dueOf.put(due.key(), due);
    }

    /** Notes what expires before the next walk has ended, page by page. */
    private void walk() {
        long nowMillis = environment.clock().wallMillis();
        page(null, nowMillis, () -> {
            notedUntilMillis = nowMillis + HORIZON.toMillis();
            later(HORIZON.dividedBy(2), this::walkAgain);
        });
    }

    /** Followers may have gone. */
    private void walkAgain() {
        int beginning = beginnings;
        cachesChanged();
        if (beginning == beginnings) {
            walk();
        }
    }

    private void page(@Nullable Key after, long walkMillis, Runnable then) {
        long beganNanos = environment.clock().monotonicNanos();
        environment.storage().scan(0, Slots.COUNT - 1, after, PAGE, outcome -> {
            // What is damaged is told elsewhere, and walked over when it is whole.
            if (!(outcome instanceof Storage.ScanOutcome.Page page)
                    || page.entries().isEmpty()) {
                then.run();
                return;
            }
            for (Storage.Entry entry : page.entries()) {
                if (entry.cell() instanceof Cell.Live live
                        && wanted.contains(entry.key().cache())
                        && live.expiresAtMillis() > notedUntilMillis
                        && !dueOf.containsKey(entry.key())) {
                    note(entry.key(), live, notedUntilMillis, walkMillis);
                }
            }
            Key last = page.entries().get(page.entries().size() - 1).key();
            later(
                    Duration.ofNanos(REST * (environment.clock().monotonicNanos() - beganNanos)),
                    () -> page(last, walkMillis, then));
        });
    }

    private void later(Duration delay, Runnable task) {
        int beginning = beginnings;
        environment.timers().after(delay, () -> {
            if (beginning == beginnings) {
                task.run();
            }
        });
    }

    // ---- what is told

    private void look() {
        long now = environment.clock().wallMillis();
        while (!dues.isEmpty() && dues.first().atMillis() <= now && asked < MOST_ASKED) {
            Due due = dues.pollFirst();
            dueOf.remove(due.key());
            CacheSettings cache = settings.caches().get(due.key().cache());
            if (cache != null) {
                look(due, cache);
            }
        }
        later(LOOK_EVERY, () -> {
            if (environment.clock().wallMillis() < now - TAKE_OVER_AFTER.toMillis()) {
                // The node started with a fast clock, so its scan skipped values that have not expired yet.
                restart();
            } else {
                look();
            }
        });
    }

    private void look(Due due, CacheSettings cache) {
        ReplicaPlan plan = quorum.plans().placement(due.key(), cache.replicas());
        boolean isFirst =
                plan.self() >= 0 && Integer.numberOfTrailingZeros(quorum.plans().alive(plan)) == plan.self();
        if (isFirst) {
            environment.storage().read(due.key(), held -> {
                // What has been cleared or evicted meanwhile did not expire.
                if (held instanceof Storage.ReadOutcome.Found found && found.cell() instanceof Cell.Live) {
                    ask(due);
                }
            });
        } else if (plan.self() >= 0 && !due.isOthers()) {
            add(new Due(due.atMillis() + TAKE_OVER_AFTER.toMillis(), due.key(), true));
        }
    }

    private void ask(Due due) {
        asked++;
        long now = environment.clock().monotonicNanos();
        long deadlineNanos = now + settings.readTimeout().toNanos();
        quorum.coordinate(new ClientRequest.Get(0, 0, deadlineNanos, due.key(), Level.QUORUM), now, reply -> {
            asked--;
            ClientReply.Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Value value) {
                if (value.cell() == null) {
                    // Who reads it then finds nothing, whatever clock that node has.
                    environment.timers().after(settings.maxClockDrift(), () -> reporter.expired(due.key()));
                    tell(due.key());
                }
            } else if (wanted.contains(due.key().cache()) && !dueOf.containsKey(due.key())) {
                add(new Due(environment.clock().wallMillis() + ASK_AGAIN_AFTER.toMillis(), due.key(), due.isOthers()));
            }
        });
    }

    private void tell(Key key) {
        CacheSettings cache = settings.caches().get(key.cache());
        if (cache != null && cache.events().contains(KeyEvent.EXPIRED)) {
            listener.accept(key);
        }
    }
}
