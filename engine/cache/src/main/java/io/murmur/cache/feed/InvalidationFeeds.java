package io.murmur.cache.feed;

import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Answers the long polls of near caches (decision 0052). Forwards every report of every {@link ChangeReporter}, and
 * polls the replicas to confirm that no report is outstanding.
 *
 * <p>Unlike a {@link ChangeTracker}, it does not wait for a quorum. A client that reads too early is notified again
 * when the replicas that it read from store the write, and ignores the versions that it already has. A confirmation
 * therefore needs every node that may have served a read. Silent nodes are exempt only if they cannot serve a read by
 * themselves, and no other node receives messages from them.
 *
 * <p>Confined to the control thread.
 */
public final class InvalidationFeeds {

    /** Time without a request after which a cache's subscription ends. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    /** Time without a report after which a node counts as silent. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration TICK_INTERVAL = Duration.ofMillis(250);

    /** Delay before waiting clients are answered, which merges the reports of a write and limits the reply rate. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(1);

    private static final ClientReply.Result UNAVAILABLE = new ClientReply.Failed(new Failure.Unavailable(0, 1));

    private final Clock clock;
    private final Timers timers;
    private final Network network;
    private final RandomGenerator random;
    private final Supplier<@Nullable Ring> rings;
    private final Caches caches;
    private final Map<String, Feed> feeds = new HashMap<>();

    /**
     * Creates an instance without subscriptions.
     *
     * @param rings supplies this node's newest ring, or null if it has none yet
     */
    public InvalidationFeeds(
            Clock clock,
            Timers timers,
            Network network,
            RandomGenerator random,
            Supplier<@Nullable Ring> rings,
            Caches caches) {
        this.clock = clock;
        this.timers = timers;
        this.network = network;
        this.random = random;
        this.rings = rings;
        this.caches = caches;
    }

    /** Replies when keys have changed or the request's wait has ended. The first request subscribes to the cache. */
    public void poll(ClientRequest.GetInvalidations request, Consumer<ClientReply.Result> callback) {
        if (caches.get(request.cache()) == null) {
            callback.accept(new ClientReply.Failed(QuorumFailures.unknownCache(request.cache())));
            return;
        }
        Feed feed = feeds.get(request.cache());
        if (feed == null) {
            feed = new Feed(request.cache());
            feeds.put(request.cache(), feed);
            feed.tick();
        }
        feed.serve(request, callback);
    }

    /** Processes a replica's change report. */
    public void receive(NodeId from, TrackingMessage.Changes report) {
        feeds.values().forEach(feed -> feed.receive(from, report));
    }

    /** Returns whether these nodes can complete a read of some key without contacting any other node. */
    private static boolean canServeReads(List<NodeId> nodes, Ring ring, CacheSettings cache) {
        for (NodeId coordinator : nodes) {
            for (int partition = 0; partition < ring.partitions(); partition++) {
                ReplicaPlan plan = new ReplicaPlan(ring, partition, ring.replication(cache), coordinator);
                int mask = 0;
                for (int index = 0; index < plan.size(); index++) {
                    mask |= nodes.contains(plan.node(index)) ? 1 << index : 0;
                }
                // The nodes may not know of a ring change, and a client may override the cache's level.
                if (plan.rule(cache.readLevel()).isMetInCurrentList(mask, plan)
                        || plan.rule(Consistency.LOCAL_QUORUM).isMetInCurrentList(mask, plan)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The subscription to one cache, and the clients that wait for its changes. */
    private final class Feed {
        private final String cache;
        private final long id = random.nextLong(1, Long.MAX_VALUE / 2);
        private final long startNanos = clock.monotonicNanos();
        private final InvalidationLog log = new InvalidationLog(id);
        private final ReportStreams streams = new ReportStreams();
        private final Set<Waiter> waiters = new LinkedHashSet<>();
        private List<NodeId> silent = List.of();
        private List<NodeId> reporting = List.of();
        private boolean canConfirm;
        private long epoch = -1;
        private long polls;
        private long lastPollNanos = startNanos - TICK_INTERVAL.toNanos();
        private long lastRequestNanos = startNanos;
        private boolean isReplyScheduled;

        Feed(String cache) {
            this.cache = cache;
        }

        void tick() {
            if (clock.monotonicNanos() - lastRequestNanos > IDLE_TIMEOUT.toNanos()) {
                feeds.remove(cache);
            } else {
                timers.after(TICK_INTERVAL, this::tick);
                pollReplicas(TICK_INTERVAL);
            }
        }

        void serve(ClientRequest.GetInvalidations request, Consumer<ClientReply.Result> callback) {
            lastRequestNanos = clock.monotonicNanos();
            Duration wait = Duration.ofMillis(request.waitMillis());
            long nextPoll = polls + 1;
            pollReplicas(wait.dividedBy(2));
            if (reporting.isEmpty() || reporting.size() < silent.size()) {
                // This node is probably cut off, so the client should try another.
                callback.accept(UNAVAILABLE);
                return;
            }
            waiters.add(new Waiter(request, nextPoll, wait, callback));
            if (!log.isAtEnd(request)) {
                replySoon();
            }
        }

        /** Asks all nodes for their outstanding reports, unless they were asked within {@code interval}. */
        private void pollReplicas(Duration interval) {
            long now = clock.monotonicNanos();
            Ring ring = rings.get();
            if (ring == null || now - lastPollNanos < interval.toNanos()) {
                return;
            }
            lastPollNanos = now;
            updateNodes(ring, now - SILENCE_TIMEOUT.toNanos());
            TrackingMessage.Track track =
                    new TrackingMessage.Track(id, List.of(cache), TrackingMessage.Purpose.NEAR_CACHE, ++polls, silent);
            ring.participants().forEach(member -> network.send(member.id(), track));
        }

        private void updateNodes(Ring ring, long silentSinceNanos) {
            streams.removeSilent(silentSinceNanos);
            List<NodeId> nodes = ring.participants().stream().map(Member::id).toList();
            List<NodeId> nowSilent = nodes.stream()
                    .filter(node -> silentSinceNanos - startNanos > 0 && !streams.areAllShardsReporting(node))
                    .toList();
            if (ring.epoch() != epoch || !nowSilent.equals(silent)) {
                epoch = ring.epoch();
                silent = nowSilent;
                reporting =
                        nodes.stream().filter(node -> !silent.contains(node)).toList();
                CacheSettings settings = caches.get(cache);
                canConfirm = settings != null && !canServeReads(silent, ring, settings);
                addGap();
            }
        }

        void receive(NodeId from, TrackingMessage.Changes report) {
            if (report.id() != id) {
                return;
            }
            ReportStreams.Order order = streams.accept(from, report, clock.monotonicNanos());
            if (order == ReportStreams.Order.FIRST || order == ReportStreams.Order.AFTER_GAP) {
                addGap();
            }
            if (!report.changes().isEmpty()) {
                report.changes().forEach(log::add);
                replySoon();
            }
        }

        private void addGap() {
            log.addGap();
            replySoon();
        }

        private void replySoon() {
            if (!isReplyScheduled && !waiters.isEmpty()) {
                isReplyScheduled = true;
                timers.after(BATCH_DELAY, () -> {
                    isReplyScheduled = false;
                    List.copyOf(waiters).forEach(Waiter::replyUnlessAtEnd);
                });
            }
        }

        /** A request that has not been answered yet. */
        private final class Waiter {
            private final ClientRequest.GetInvalidations request;
            private final long nextPoll;
            private final Consumer<ClientReply.Result> callback;
            private final Timers.Timer timeout;

            Waiter(
                    ClientRequest.GetInvalidations request,
                    long nextPoll,
                    Duration wait,
                    Consumer<ClientReply.Result> callback) {
                this.request = request;
                this.nextPoll = nextPoll;
                this.callback = callback;
                this.timeout = timers.after(wait, this::reply);
            }

            void replyUnlessAtEnd() {
                if (!log.isAtEnd(request)) {
                    timeout.cancel();
                    reply();
                }
            }

            private void reply() {
                waiters.remove(this);
                long confirmedPoll = canConfirm ? streams.lastPollRepliedBy(reporting, epoch) : 0;
                callback.accept(log.read(request, nextPoll, confirmedPoll, clock.wallMillis()));
            }
        }
    }
}
