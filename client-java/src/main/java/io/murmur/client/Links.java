package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Failure.Effect;
import io.murmur.transport.Connection.Obstacle;
import io.murmur.transport.Opening;
import io.netty.channel.EventLoop;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Connections of a client to the nodes, and the choice among them. On the client's loop, where nothing else is said. */
final class Links {

    /** For so long calls follow one another to the same owner. Then they share the system calls of this client, of that node and of its peers. */
    private static final long RUN_NANOS = 2_000_000;

    private final Opening opening;
    private final EventLoop loop;
    private final @Nullable String zone;
    private final Link.Listener listener;
    private final Map<String, Link> byAddress = new LinkedHashMap<>();
    private final List<Link> all = new CopyOnWriteArrayList<>();
    private int turn;

    /** Where the latest run of calls goes, and since when. */
    private @Nullable Link running;

    private long runNanos;

    /** @param zone whose nodes are preferred; null for none */
    Links(Opening opening, EventLoop loop, @Nullable String zone, Link.Listener listener) {
        this.opening = opening;
        this.loop = loop;
        this.zone = zone;
        this.listener = listener;
    }

    /** Returns all connections, those that do not stand among them. From any thread. */
    List<Link> all() {
        return all;
    }

    /** Returns how many nodes are connected. From any thread. */
    int connected() {
        return (int) all.stream().filter(Link::isReady).count();
    }

    /** Connects to an address, unless that is done. */
    void add(String address) {
        if (!byAddress.containsKey(address)) {
            Link link = new Link(address, opening, loop, listener);
            byAddress.put(address, link);
            all.add(link);
            link.connect();
        }
    }

    /** Returns an owner of the key, those in the own zone first; else any node. Nodes that are suspect or failed this call come last. Of equals it is the one that the calls just
     * before are on their way to, else each in turn. */
    @Nullable
    Link choose(PendingCall call, @Nullable Ring known, long nowNanos) {
        if (known == null && call.isWrite()) {
            // A write has no version until the first ring has brought the cluster's time.
            return null;
        }
        Link preferred = call.preferredLink();
        if (preferred != null && preferred.isReady() && !preferred.isRetired()) {
            return preferred;
        }
        Link best = null;
        int bestRank = Integer.MAX_VALUE;
        Link joined = call.prefersFirstOwner() ? null : run(nowNanos);
        if (joined == null) {
            turn++;
        }
        Key key = call.key();
        if (known != null && key != null) {
            List<NodeId> owners = known.owners(known.partitionOf(key.slot()));
            int start = call.prefersFirstOwner() ? 0 : turn;
            for (int i = 0; i < owners.size(); i++) {
                Member owner = known.member(owners.get(Math.floorMod(start + i, owners.size())));
                Link link = owner == null ? null : byAddress.get(owner.address());
                if (owner != null && link != null && link.isReady() && !link.isRetired()) {
                    int rank = rank(link, call) + (zone == null || zone.equals(owner.zone()) ? 0 : 1);
                    if (rank < bestRank || (rank == bestRank && link.equals(joined))) {
                        best = link;
                        bestRank = rank;
                    }
                }
            }
        }
        if (best != null && bestRank < 4) {
            if (joined == null) {
                running = best;
                runNanos = nowNanos;
            }
            return best;
        }
        for (int i = 0; i < all.size(); i++) {
            Link link = all.get(Math.floorMod(turn + i, all.size()));
            int rank = rank(link, call) + 2;
            if (link.isReady() && !link.isRetired() && rank < bestRank) {
                best = link;
                bestRank = rank;
            }
        }
        return best;
    }

    /** Returns where the calls just before are still on their way to; null when there are none, or it is another node's turn. */
    private @Nullable Link run(long nowNanos) {
        return running != null
                        && nowNanos - runNanos < RUN_NANOS
                        && !running.inFlight().isEmpty()
                ? running
                : null;
    }

    @SuppressWarnings("ReferenceEquality") // There is one for each node.
    private static int rank(Link link, PendingCall call) {
        return (link.isSuspect() ? 8 : 0) + (link == call.triedLast() ? 4 : 0);
    }

    /** Connects to the members of a ring; those of others are to go, but for the seeds. */
    void leadTo(Ring ring, List<String> seeds) {
        Set<String> addresses = new HashSet<>(seeds);
        for (Member member : ring.members()) {
            addresses.add(member.address());
            add(member.address());
        }
        all.forEach(link -> link.retire(!addresses.contains(link.address())));
    }

    /** Lets connections go whose nodes are not of the ring any more and have answered all they were asked. */
    void removeRetired() {
        all.removeIf(this::leaves);
    }

    private boolean leaves(Link link) {
        boolean leaves = link.isRetired() && link.inFlight().isEmpty();
        if (leaves) {
            byAddress.remove(link.address());
            link.close();
        }
        return leaves;
    }

    /** The failure of a call, or of a start, for which there was no node. From any thread. */
    MurmurException unreachable(String what, Effect effect) {
        // A node that may come back may take these credentials.
        boolean isRefused = isHopeless() && all.stream().anyMatch(link -> link.obstacle() == Obstacle.CREDENTIALS);
        return isRefused
                ? new MurmurException.NotAuthenticated("not authenticated: " + reasons(), effect)
                : new MurmurException.ConnectionLost(what + ": " + reasons(), effect);
    }

    /** Whether no node can be spoken to until somebody changes something. */
    boolean isHopeless() {
        return all.stream().allMatch(link -> !link.isReady() && link.obstacle() != Obstacle.PASSING);
    }

    /** Why no node can be reached, for people. */
    private String reasons() {
        StringBuilder reasons = new StringBuilder();
        for (Link link : all) {
            reasons.append(reasons.isEmpty() ? "" : "; ")
                    .append(link.address())
                    .append(": ")
                    .append(link.isReady() ? "connected" : link.lastReason());
        }
        return reasons.toString();
    }
}
