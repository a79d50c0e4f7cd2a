package io.murmur.engine.feed;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.peer.TrackingMessage.Purpose;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Answers the long polls of near caches (docs/design/changes.md#near-caches). Forwards every report of every
 * {@link ChangeReporter}, and polls the replicas to confirm that no report is outstanding.
 *
 * <p>Unlike a {@link ChangeTracker}, this class does not wait for a quorum. A client that reads too early is notified
 * again when the replicas that it read from store the write, and ignores the versions that it already has. A
 * confirmation therefore needs a reply from every node that may have served a read. Nodes that send no reports
 * (<em>silent</em> nodes) are exempt only if they cannot serve a read by themselves, and no other node receives
 * messages from them.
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

    private static final ClientReply.Result UNAVAILABLE = new ClientReply.Failed(Failure.Unavailable.NODE);

    /** Maximum memory for the retained changes of a cache. */
    static final int MAX_RETAINED_BYTES = 4 << 20;

    /** Approximate maximum size of the keys in one reply. */
    private static final int MAX_REPLY_BYTES = 256 << 10;

    private final FeedEnvironment environment;
    private final long maxBytes;
    private final Map<String, Feed> feeds = new HashMap<>();

    /** Creates an instance without subscriptions. */
    public InvalidationFeeds(FeedEnvironment environment, long heapBytes) {
        this.maxBytes = HeapShare.INVALIDATIONS.of(heapBytes);
        this.environment = environment;
    }

    /** Replies when keys have changed or the request's wait has ended. The first request subscribes to the cache. */
    public void poll(ClientRequest.GetInvalidations request, Consumer<ClientReply.Result> callback) {
        if (environment.caches().get(request.cache()) == null) {
            callback.accept(new ClientReply.Failed(QuorumFailures.unknownCache(request.cache())));
            return;
        }
        Feed feed = feeds.get(request.cache());
        if (feed == null) {
            feed = new Feed(request.cache());
            feeds.put(request.cache(), feed);
            divideMemory();
            feed.tick();
        }
        feed.serve(request, callback);
    }

    private void divideMemory() {
        feeds.values().forEach(feed -> feed.log.setMaxBytes(Math.min(MAX_RETAINED_BYTES, maxBytes / feeds.size())));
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

    /** Returns the changes after the client's position; see {@link ClientReply.Invalidations} for the parameters. */
    static ClientReply.Invalidations read(
            ChangeLog<Change> log,
            ClientRequest.GetInvalidations request,
            long nextPoll,
            long confirmedPoll,
            long wallMillis) {
        // A new client may already have cached values, so it also gets the latest changes.
        long position = log.contains(request.log(), request.position())
                ? request.position()
                : Math.max(log.start(), log.end() - ClientRequest.MAX_BATCH);
        Map<Key, Version> versions = new LinkedHashMap<>();
        int bytes = 0;
        while (position < log.end() && versions.size() < ClientRequest.MAX_BATCH && bytes < MAX_REPLY_BYTES) {
            Change change = log.get(position++);
            versions.merge(change.key(), change.version(), (a, b) -> a.isAfter(b) ? a : b);
            bytes += change.key().bytes().length;
        }
        boolean isContiguous = log.isContiguous(request.log(), request.position());
        long confirmed = position == log.end() ? confirmedPoll : 0;
        return new ClientReply.Invalidations(
                log.id(), position, isContiguous, nextPoll, confirmed, wallMillis, versions);
    }

    /** The subscription to one cache, and the clients that wait for its changes. */
    private final class Feed {
        private final String cache;
        private final long startNanos = environment.clock().monotonicNanos();
        private final ChangeLog<Change> log = new ChangeLog<>(environment.random(), Change::key, start -> {});
        private final ReportSubscription subscription = new ReportSubscription(environment, Purpose.NEAR_CACHE);
        private final Set<Waiter> waiters = new LinkedHashSet<>();
        private List<NodeId> silent = List.of();
        private List<NodeId> reporting = List.of();
        private boolean canConfirm;
        private long epoch = -1;
        private long lastRequestNanos = startNanos;
        private boolean isReplyScheduled;

        Feed(String cache) {
            this.cache = cache;
        }

        void tick() {
            if (environment.clock().monotonicNanos() - lastRequestNanos > IDLE_TIMEOUT.toNanos()) {
                feeds.remove(cache);
                divideMemory();
            } else {
                environment.timers().after(TICK_INTERVAL, this::tick);
                pollReplicas(TICK_INTERVAL);
            }
        }

        void serve(ClientRequest.GetInvalidations request, Consumer<ClientReply.Result> callback) {
            lastRequestNanos = environment.clock().monotonicNanos();
            Duration wait = Duration.ofMillis(request.waitMillis());
            long nextPoll = subscription.nextPoll();
            pollReplicas(wait.dividedBy(2));
            if (reporting.isEmpty() || reporting.size() < silent.size()) {
                // This node is probably cut off, so the client should try another.
                callback.accept(UNAVAILABLE);
                return;
            }
            waiters.add(new Waiter(request, nextPoll, wait, callback));
            if (!isAtEnd(request)) {
                replySoon();
            }
        }

        /** Returns whether the client's position is at the end of the log, with no gap since its last reply. */
        private boolean isAtEnd(ClientRequest.GetInvalidations request) {
            return request.log() == log.id() && request.position() == log.end();
        }

        /** Asks all nodes for their outstanding reports, unless they were asked within {@code interval}. */
        private void pollReplicas(Duration interval) {
            Ring ring = environment.rings().get();
            if (ring != null && !subscription.hasPolledWithin(interval)) {
                updateNodes(ring, environment.clock().monotonicNanos() - SILENCE_TIMEOUT.toNanos());
                subscription.poll(List.of(cache), silent);
            }
        }

        private void updateNodes(Ring ring, long silentSinceNanos) {
            subscription.removeSilent(silentSinceNanos);
            List<NodeId> nodes = ring.participants().stream().map(Member::id).toList();
            List<NodeId> nowSilent = nodes.stream()
                    .filter(node -> silentSinceNanos - startNanos > 0 && !subscription.areAllShardsReporting(node))
                    .toList();
            if (ring.epoch() != epoch || !nowSilent.equals(silent)) {
                epoch = ring.epoch();
                silent = nowSilent;
                reporting =
                        nodes.stream().filter(node -> !silent.contains(node)).toList();
                CacheSettings settings = environment.caches().get(cache);
                canConfirm = settings != null && !canServeReads(silent, ring, settings);
                addGap();
            }
        }

        void receive(NodeId from, TrackingMessage.Changes report) {
            ReportSubscription.Order order = subscription.accept(from, report);
            if (order == ReportSubscription.Order.FOREIGN) {
                return;
            }
            if (order == ReportSubscription.Order.FIRST || order == ReportSubscription.Order.AFTER_GAP) {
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
                environment.timers().after(BATCH_DELAY, () -> {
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
                this.timeout = environment.timers().after(wait, this::reply);
            }

            void replyUnlessAtEnd() {
                if (!isAtEnd(request)) {
                    timeout.cancel();
                    reply();
                }
            }

            private void reply() {
                waiters.remove(this);
                long confirmedPoll = canConfirm ? subscription.lastPollRepliedBy(reporting, epoch) : 0;
                callback.accept(read(
                        log,
                        request,
                        nextPoll,
                        confirmedPoll,
                        environment.clock().wallMillis()));
            }
        }
    }
}
