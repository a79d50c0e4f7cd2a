package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.PIN_TO_REGION;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.SHARE_GLOBAL_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.AuthenticationException;
import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Handshake;
import io.murmur.transport.Connection.FailureKind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the client's connections, and selects the node for each request. Confined to the client's event loop unless
 * noted otherwise.
 */
public final class Links {

    private static final Logger LOG = LoggerFactory.getLogger(Links.class);

    /**
     * How long concurrent requests stick to the same replica, so that the client, the node and its peers can batch
     * system calls.
     */
    private static final long STICKY_NANOS = 20_000_000;

    /** Ranks a node of another region after all local nodes, except slow or stalled ones and the last one tried. */
    private static final int REMOTE_RANK = 3;

    private final Function<String, Link> linkFactory;
    private final @Nullable String zone;
    private final boolean isRegionConfigured;
    private final Map<String, Link> byAddress = new LinkedHashMap<>();
    private final List<Link> all = new CopyOnWriteArrayList<>();
    private final ZoneLatencies latencies = new ZoneLatencies();

    /** Whether a zone is configured, and a member has it. Otherwise the nearest zones are preferred. */
    private boolean isZoneInRing;

    private boolean hasWarnedOfZone;
    private int roundRobin;
    private int remoteRoundRobin;

    /** The client's region; null until the first ring arrives, unless it is configured. */
    private @Nullable String region;

    /** The node that requests currently stick to. */
    private @Nullable Member stickyNode;

    private long stickySinceNanos;

    /**
     * Creates an empty set of connections.
     *
     * @param region the client's region; null to infer it
     * @param zone the zone whose nodes are preferred; null to prefer the nearest zones
     */
    Links(Function<String, Link> linkFactory, @Nullable String region, @Nullable String zone) {
        this.linkFactory = linkFactory;
        this.zone = zone;
        this.region = region;
        this.isRegionConfigured = region != null;
    }

    /** Returns all links, including disconnected ones. Thread-safe. */
    List<Link> all() {
        return all;
    }

    /** Returns the number of connected nodes. Thread-safe. */
    int connected() {
        return (int) all.stream().filter(Link::isReady).count();
    }

    /** Returns the link to an address, and starts connecting if there was none. */
    public Link add(String address) {
        Link link = byAddress.get(address);
        if (link == null) {
            link = linkFactory.apply(address);
            byAddress.put(address, link);
            all.add(link);
            link.connect();
        }
        return link;
    }

    /**
     * Selects the connection for a request, or returns null if none is usable. Prefers the key's replicas, especially
     * in the configured or else the nearest zone. The node of the previous attempt, slow nodes and stalled nodes come
     * last, in that order. Ties go to the node that recent requests used, then to its zone, or else round-robin.
     *
     * @param isConcurrent whether the client has other pending requests
     */
    @Nullable
    Link choose(PendingCall call, @Nullable Ring ring, boolean isConcurrent, long nowNanos) {
        if (ring == null && (call.has(WRITE) || call.has(PIN_TO_REGION))) {
            // A write needs a version, which needs the cluster time that arrives with the first ring.
            return null;
        }
        Link preferred = call.preferredLink();
        if (preferred != null && preferred.isUsable(ring)) {
            return preferred;
        }
        Link best = null;
        Member bestOwner = null;
        int bestRank = Integer.MAX_VALUE;
        int bestZoneRank = 0;
        boolean isOrdered = call.has(BATCH) || call.has(SHARE_COORDINATOR);
        boolean mayStick = isConcurrent && !isOrdered && nowNanos - stickySinceNanos < STICKY_NANOS;
        Member sticky = mayStick ? stickyNode : null;
        if (sticky == null) {
            roundRobin++;
        }
        Key key = call.key();
        if (ring != null && key != null) {
            List<NodeId> owners = ring.owners(ring.partitionOf(key.slot()));
            int start = isOrdered ? 0 : roundRobin;
            for (int i = 0; i < owners.size(); i++) {
                Member owner = ring.member(owners.get(Math.floorMod(start + i, owners.size())));
                Link link = owner == null ? null : byAddress.get(owner.address());
                if (owner != null && link != null && link.isUsable(ring) && mayServe(owner, call)) {
                    int rank = rank(link, call) + distance(owner, call);
                    int zoneRank = zoneRank(owner, call);
                    int order = rank == bestRank
                            ? Integer.compare(zoneRank, bestZoneRank)
                            : Integer.compare(rank, bestRank);
                    if (order < 0 || (order == 0 && affinity(owner, sticky) > affinity(bestOwner, sticky))) {
                        best = link;
                        bestOwner = owner;
                        bestZoneRank = zoneRank;
                        bestRank = rank;
                    }
                }
            }
        }
        if (best != null && bestRank < REMOTE_RANK) {
            if (sticky == null && !isOrdered) {
                stickyNode = bestOwner;
                stickySinceNanos = nowNanos;
            }
            return best;
        }
        for (int i = 0; i < all.size(); i++) {
            Link link = all.get(Math.floorMod(roundRobin + i, all.size()));
            Member member = ring == null ? null : memberOf(link, ring);
            int rank = rank(link, call) + Math.max(2, distance(member, call));
            if (link.isUsable(ring) && rank < bestRank && mayServe(member, call)) {
                best = link;
                bestRank = rank;
            }
        }
        return best;
    }

    /** Ranks the replicas so that concurrent requests meet on few nodes. The highest rank is preferred. */
    private static int affinity(@Nullable Member node, @Nullable Member sticky) {
        if (node == null || sticky == null) {
            return 0;
        }
        return node.id().equals(sticky.id()) ? 2 : node.zone().equals(sticky.zone()) ? 1 : 0;
    }

    /** Returns a connection to a member in another region, round-robin, or null if none is usable. */
    @Nullable
    Link nextInOtherRegion(Ring ring) {
        for (int i = 0; i < all.size(); i++) {
            Link link = all.get(Math.floorMod(remoteRoundRobin++, all.size()));
            Member member = memberOf(link, ring);
            if (member != null && !member.region().equals(region) && link.isUsable(ring)) {
                return link;
            }
        }
        return null;
    }

    private boolean mayServe(@Nullable Member node, PendingCall call) {
        return !call.has(PIN_TO_REGION) || distance(node, call) < REMOTE_RANK;
    }

    private int distance(@Nullable Member node, PendingCall call) {
        if (call.has(SHARE_GLOBAL_COORDINATOR)) {
            return 0;
        }
        return node == null || !node.region().equals(region) ? REMOTE_RANK : 0;
    }

    /** Ranks the replicas of the client's region that are otherwise equal. The lowest rank is preferred. */
    private int zoneRank(Member node, PendingCall call) {
        if (call.has(SHARE_COORDINATOR) || !node.region().equals(region)) {
            return 0;
        }
        if (isZoneInRing) {
            return node.zone().equals(zone) ? 0 : 1;
        }
        return latencies.rank(node.zone());
    }

    /** Measures the distance of the region's zones, unless the client knows its own zone. */
    void pingIfDue(long epoch, long nowNanos) {
        if (!isZoneInRing) {
            latencies.pingIfDue(epoch, nowNanos);
        }
    }

    private static @Nullable Member memberOf(Link link, Ring ring) {
        Handshake.Welcome welcome = link.welcome();
        return welcome == null ? null : ring.member(welcome.node());
    }

    @Nullable
    String region() {
        return region;
    }

    /** Returns the region of the client's zone, or else of its first known seed. Seeds decide an ambiguous zone. */
    private String inferRegion(Ring ring, List<String> seeds) {
        List<String> ofZone = ring.members().stream()
                .filter(member -> member.zone().equals(zone))
                .map(Member::region)
                .distinct()
                .toList();
        if (ofZone.size() == 1) {
            return ofZone.get(0);
        }
        for (String seed : seeds) {
            Link link = byAddress.get(seed);
            Member connected = link == null ? null : memberOf(link, ring);
            for (Member member : ring.members()) {
                if (member.equals(connected) || member.address().equals(seed)) {
                    return member.region();
                }
            }
        }
        return ring.members().get(0).region();
    }

    @SuppressWarnings("ReferenceEquality") // There is one link per node.
    private static int rank(Link link, PendingCall call) {
        return healthRank(link) + (link == call.lastLink() ? 4 : 0);
    }

    /** Ranks nodes from best to worst: healthy, slow, stalled but past its probe, and stalled. */
    private static int healthRank(Link link) {
        if (link.isSuspect()) {
            return link.isStalled() ? 24 : 8;
        }
        return link.hasTrialInFlight() ? 16 : 0;
    }

    /** Connects to the ring's members, and stops routing requests to any other node that is not a seed. */
    void connectToRing(Ring ring, List<String> seeds) {
        if (!isRegionConfigured
                && ring.members().stream().noneMatch(member -> member.region().equals(region))) {
            region = inferRegion(ring, seeds);
        }
        Set<String> addresses = new HashSet<>(seeds);
        Map<String, List<Link>> linksByZone = new LinkedHashMap<>();
        for (Member member : ring.members()) {
            addresses.add(member.address());
            Link link = add(member.address());
            if (member.region().equals(region)) {
                linksByZone
                        .computeIfAbsent(member.zone(), _ -> new ArrayList<>())
                        .add(link);
            }
        }
        all.forEach(link -> link.retire(!addresses.contains(link.address())));
        latencies.setZones(linksByZone);
        checkZone(ring);
    }

    private void checkZone(Ring ring) {
        isZoneInRing = ring.members().stream().anyMatch(member -> member.zone().equals(zone));
        if (zone != null && !isZoneInRing && !hasWarnedOfZone) {
            hasWarnedOfZone = true;
            LOG.warn(
                    "no node is in this client's zone '{}', so it prefers the nearest nodes; set the zone to one of {}, or omit it",
                    zone,
                    ring.members().stream()
                            .map(Member::zone)
                            .distinct()
                            .sorted()
                            .toList());
        }
    }

    /** Returns the number of members whose address is not connected, or leads to another node. */
    int missingMembers(Ring ring) {
        int missing = 0;
        for (Member member : ring.members()) {
            Link link = byAddress.get(member.address());
            Handshake.Welcome welcome = link == null || !link.isReady() ? null : link.welcome();
            if (welcome == null || !welcome.node().equals(member.id())) {
                missing++;
            }
        }
        return missing;
    }

    /** Closes the connections to nodes that have left the ring, once they have no requests in flight. */
    void removeRetired() {
        all.removeIf(this::closeIfRetired);
    }

    private boolean closeIfRetired(Link link) {
        boolean isDrained = link.isRetired() && link.inFlight().isEmpty();
        if (isDrained) {
            byAddress.remove(link.address());
            link.close();
        }
        return isDrained;
    }

    /** Creates the exception for a request or a startup that reached no node. Thread-safe. */
    public MurmurException unreachable(String summary, Effect effect) {
        // A node that is only temporarily down might still accept these credentials.
        boolean isRejected = haveAllFailedPermanently()
                && all.stream().anyMatch(link -> link.failureKind() == FailureKind.CREDENTIALS);
        return isRejected
                ? new AuthenticationException("not authenticated: " + reasons(), effect)
                : new ConnectionException(summary + ": " + reasons(), effect);
    }

    /** Returns whether every connection has failed for a reason that retrying will not fix. */
    boolean haveAllFailedPermanently() {
        return all.stream().allMatch(link -> !link.isReady() && link.failureKind() != FailureKind.TRANSIENT);
    }

    /** Describes the state of each connection, for error messages. */
    private String reasons() {
        return all.stream()
                .map(link -> link.address() + ": " + (link.isReady() ? "connected" : link.lastReason()))
                .collect(Collectors.joining("; "));
    }
}
