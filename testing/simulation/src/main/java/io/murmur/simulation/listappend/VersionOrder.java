package io.murmur.simulation.listappend;

import io.murmur.simulation.listappend.Anomaly.Kind;
import io.murmur.simulation.listappend.DependencyGraph.Dependency;
import io.murmur.simulation.listappend.DependencyGraph.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Infers the order of one key's versions, and adds the resulting dependencies to the graph.
 *
 * <p>A list shows the order of its appends, and a transaction that reads before it writes shows the previous version.
 * This links the versions into <i>chains</i>. A write with an unknown predecessor, such as a blind write, starts a new
 * chain. Chains cannot interleave: if any transaction of one chain ends before any transaction of another starts, the
 * whole first chain precedes the second. These are the clusters of P. Gibbons and E. Korach, "Testing Shared Memories",
 * 1997.
 *
 * <p>A plain write may take effect several times until it ends. Its version stands for the last effect, and only
 * transactions that start after its end are known to have seen that one. A transaction that saw the value earlier
 * starts its own chain, as if the write had been repeated just for it.
 *
 * <p>All deletions leave the same empty list. A transaction that saw it follows a deletion only if real time excludes
 * all the others.
 */
final class VersionOrder {

    private final String key;
    private final DependencyGraph graph;
    private final List<Anomaly> anomalies;

    /** The initial deletion, and the accesses of all transactions that have not aborted, in history order. */
    private final List<KeyAccess> accesses = new ArrayList<>();

    private final List<KeyAccess> deletions = new ArrayList<>();
    private final Map<Long, KeyAccess> writers = new HashMap<>();

    /** The version that each access saw, where known. The initial version stands for any empty list. */
    private final Map<KeyAccess, KeyAccess> seen = new HashMap<>();

    private final Set<KeyAccess> observed = new HashSet<>();
    private final Map<KeyAccess, KeyAccess> successors = new HashMap<>();
    private final Map<KeyAccess, List<KeyAccess>> readers = new HashMap<>();
    private final Map<KeyAccess, Chain> chains = new HashMap<>();

    /**
     * Consecutive versions and their readers.
     *
     * @param start an auxiliary node that precedes them all
     * @param end an auxiliary node that follows them all
     */
    private record Chain(
            KeyAccess first, KeyAccess last, Node start, Node end, long earliestEndNanos, long latestStartNanos) {}

    /** Creates the order of a key that is absent at first. Anomalies other than cycles are added to the given list. */
    VersionOrder(String key, DependencyGraph graph, List<Anomaly> anomalies) {
        this.key = key;
        this.graph = graph;
        this.anomalies = anomalies;
        Node node = graph.newNode(ListTransaction.INITIAL);
        KeyAccess access = new KeyAccess(ListTransaction.INITIAL, node, node);
        access.add(new ListOperation.Delete(key));
        add(access);
    }

    /** Adds an access that has all its operations. */
    void add(KeyAccess access) {
        for (ListOperation operation : access.operations()) {
            switch (operation) {
                case ListOperation.Append append -> addWriter(append.element(), access);
                case ListOperation.Replace replace -> addWriter(replace.element(), access);
                default -> {}
            }
        }
        if (access.transaction().outcome() != ListTransaction.Outcome.ABORTED) {
            accesses.add(access);
            if (access.isOverwrite() && access.written().isEmpty()) {
                deletions.add(access);
            }
        }
    }

    private void addWriter(long element, KeyAccess access) {
        if (writers.put(element, access) != null) {
            throw new IllegalArgumentException("the history writes " + element + " to " + key + " twice");
        }
    }

    /** Adds the key's dependencies to the graph, unless its reads already contradict each other. */
    void infer() {
        if (accesses.stream().allMatch(this::parseRead) && hasNoLostAppend()) {
            List<KeyAccess> firsts = new ArrayList<>();
            NavigableMap<Long, Long> changes = changeTimes();
            if (accesses.stream().allMatch(access -> link(access, changes, firsts))) {
                orderChains(firsts.stream().map(this::chainFrom).toList());
                orderChainsByLanes();
            }
        }
    }

    private KeyAccess initial() {
        return accesses.getFirst();
    }

    /** Records an anomaly, and returns false. */
    private boolean reject(Kind kind, String problem, KeyAccess... evidence) {
        anomalies.add(new Anomaly(
                kind, Stream.of(evidence).map(access -> "\n  " + access).collect(Collectors.joining("", problem, ""))));
        return false;
    }

    /** Splits the list that an access has read into versions. Returns false after an anomaly. */
    private boolean parseRead(KeyAccess reader) {
        if (!reader.isConsistent()) {
            return reject(Kind.INTERNAL, "a read contradicts its own transaction:", reader);
        }
        List<Long> list = reader.before();
        if (list == null) {
            return true;
        }
        Set<KeyAccess> versions = new HashSet<>();
        KeyAccess previous = initial();
        for (int index = 0; index < list.size(); index += previous.written().size()) {
            KeyAccess writer = writers.get(list.get(index));
            String element = "element " + list.get(index) + " of " + key;
            if (writer == null) {
                return reject(Kind.UNWRITTEN_ELEMENT, element + " was never written:", reader);
            } else if (writer.equals(reader)) {
                return reject(Kind.INTERNAL, element + " was read before it was written:", reader);
            } else if (writer.transaction().outcome() == ListTransaction.Outcome.ABORTED) {
                return reject(Kind.G1A, element + " is from an aborted transaction:", writer, reader);
            } else if (!versions.add(writer)) {
                return reject(Kind.DUPLICATE, element + " was applied twice:", writer, reader);
            }
            int end = Math.min(list.size(), index + writer.written().size());
            if (end == index || !list.subList(index, end).equals(writer.written())) {
                return reject(Kind.G1B, element + " is from an intermediate state:", writer, reader);
            }
            if (writer.isOverwrite() ? index > 0 : !recordSeen(writer, previous)) {
                return reject(Kind.INCOMPATIBLE_ORDER, element + " follows the wrong elements:", writer, reader);
            }
            observed.add(writer);
            previous = writer;
        }
        return recordSeen(reader, previous)
                || reject(Kind.INCOMPATIBLE_ORDER, "a write of " + key + " does not follow its own read:", reader);
    }

    private boolean recordSeen(KeyAccess access, KeyAccess version) {
        return seen.computeIfAbsent(access, ignored -> version).equals(version);
    }

    /** Finds the simplest kind of lost append, which is easier to understand without a cycle. */
    private boolean hasNoLostAppend() {
        long lastOverwriteNanos = accesses.stream()
                .filter(KeyAccess::isOverwrite)
                .mapToLong(access -> access.transaction().latestNanos())
                .max()
                .orElseThrow();
        KeyAccess lastRead = accesses.stream()
                .filter(access -> access.before() != null)
                .max(Comparator.comparingLong(access -> access.transaction().startNanos()))
                .orElse(initial());
        for (KeyAccess access : accesses) {
            if (access.isWrite()
                    && !observed.contains(access)
                    && access.transaction().startNanos() > lastOverwriteNanos
                    && access.transaction().latestNanos()
                            < lastRead.transaction().startNanos()) {
                return reject(Kind.LOST_APPEND, "no read has an acknowledged append to " + key + ":", access, lastRead);
            }
        }
        return true;
    }

    /** Maps a time to the latest start of a write that had been acknowledged by then. */
    private NavigableMap<Long, Long> changeTimes() {
        NavigableMap<Long, Long> times = new TreeMap<>();
        accesses.stream()
                .filter(KeyAccess::isWrite)
                .map(KeyAccess::transaction)
                .forEach(write -> times.merge(write.latestNanos(), write.startNanos(), Math::max));
        long latest = Long.MIN_VALUE;
        for (Map.Entry<Long, Long> time : times.entrySet()) {
            latest = Math.max(latest, time.getValue());
            time.setValue(latest);
        }
        return times;
    }

    /** Returns the deletion whose empty list an access saw, or null if several are possible. */
    private @Nullable KeyAccess deletionSeenBy(KeyAccess access, NavigableMap<Long, Long> changes) {
        ListTransaction reader = access.transaction();
        long changedNanos =
                Objects.requireNonNull(changes.lowerEntry(reader.startNanos())).getValue();
        List<KeyAccess> started = deletions.stream()
                .filter(deletion ->
                        !deletion.equals(access) && deletion.transaction().startNanos() <= reader.latestNanos())
                .toList();
        List<KeyAccess> possible = started.stream()
                .filter(deletion -> deletion.transaction().latestNanos() >= changedNanos)
                .toList();
        return switch (possible.size()) {
            case 0 -> started.getLast(); // The read is stale, and any deletion yields a cycle.
            case 1 -> possible.getFirst();
            default -> null;
        };
    }

    /** Links an access to the version that it saw, or adds it to {@code firsts}. Returns false after an anomaly. */
    private boolean link(KeyAccess access, NavigableMap<Long, Long> changes, List<KeyAccess> firsts) {
        KeyAccess version = seen.get(access);
        if (initial().equals(version)) {
            version = deletionSeenBy(access, changes);
        }
        if (version == null) {
            if (access.isWrite()) {
                firsts.add(access);
            }
            return true;
        }
        ListTransaction writer = version.transaction();
        if (writer.isRepeatable() && access.transaction().startNanos() <= writer.latestNanos()) {
            version.firstEffect().precede(access.node(), Dependency.WRITE_READ, key);
            // A read that spans the end of the write may or may not belong to the chain of the last effect.
            if (access.isWrite() || access.transaction().latestNanos() < writer.latestNanos()) {
                firsts.add(access);
            }
            return true;
        }
        if (!access.isWrite()) {
            version.node().precede(access.node(), Dependency.WRITE_READ, key);
            readers.computeIfAbsent(version, ignored -> new ArrayList<>()).add(access);
            return true;
        }
        version.node().precede(access.node(), Dependency.WRITE_WRITE, key);
        KeyAccess rival = successors.put(version, access);
        return rival == null
                || reject(
                        Kind.INCOMPATIBLE_ORDER,
                        "two writes follow the same version of " + key + ":",
                        version,
                        rival,
                        access);
    }

    private Chain chainFrom(KeyAccess first) {
        List<KeyAccess> members = new ArrayList<>();
        KeyAccess last = first;
        for (KeyAccess version = first; version != null; version = successors.get(version)) {
            members.add(version);
            members.addAll(readersOf(version));
            if (!version.equals(first)) {
                addAfterReaders(last, version.node());
            }
            last = version;
        }
        List<ListTransaction> all = members.stream().map(KeyAccess::transaction).toList();
        ListTransaction earliest = Collections.min(all, Comparator.comparingLong(ListTransaction::latestNanos));
        ListTransaction latest = Collections.max(all, Comparator.comparingLong(ListTransaction::startNanos));
        Chain chain = new Chain(
                first,
                last,
                graph.newWitness(latest),
                graph.newWitness(earliest),
                earliest.latestNanos(),
                latest.startNanos());
        members.forEach(member -> chains.put(member, chain));
        chain.start.precede(first.node());
        addAfterVersion(last, chain.end);
        return chain;
    }

    private List<KeyAccess> readersOf(KeyAccess version) {
        return readers.getOrDefault(version, List.of());
    }

    private void addAfterVersion(KeyAccess version, Node next) {
        version.node().precede(next, version.isWrite() ? Dependency.WRITE_WRITE : Dependency.READ_WRITE, key);
        addAfterReaders(version, next);
    }

    private void addAfterReaders(KeyAccess version, Node next) {
        readersOf(version).forEach(reader -> reader.node().precede(next, Dependency.READ_WRITE, key));
    }

    /** Makes each chain follow the other chains whose earliest end is before its latest start. */
    private void orderChains(List<Chain> all) {
        NavigableMap<Long, List<Chain>> byEnd = all.stream()
                .collect(Collectors.groupingBy(chain -> chain.earliestEndNanos, TreeMap::new, Collectors.toList()));
        DependencyGraph.Timeline timeline = graph.new Timeline(List.copyOf(byEnd.keySet()));
        for (Chain chain : all) {
            chain.end.precede(timeline.at(chain.earliestEndNanos));
            // From the chain's own end on, the timeline would make the chain follow itself. In a valid history, these
            // remaining intervals are disjoint.
            long ownNanos = Math.min(chain.earliestEndNanos, chain.latestStartNanos);
            timeline.addAfterEarlierPoints(chain.start, ownNanos);
            byEnd.subMap(ownNanos, chain.latestStartNanos).values().stream()
                    .flatMap(List::stream)
                    .filter(earlier -> !earlier.equals(chain))
                    .forEach(earlier -> earlier.end.precede(chain.start));
        }
    }

    /** Orders two chains if a lane accesses one after the other. Real time cannot, because its commands overlap. */
    private void orderChainsByLanes() {
        Map<String, Chain> lastChains = new HashMap<>();
        for (KeyAccess access : accesses) {
            Chain chain = chains.get(access);
            if (chain == null) {
                continue;
            }
            for (String lane : access.transaction().position().lanes()) {
                Chain earlier = access.transaction().isCommitted() ? lastChains.put(lane, chain) : lastChains.get(lane);
                if (earlier != null && !earlier.equals(chain)) {
                    Node witness = graph.newWitness(access.transaction());
                    addAfterVersion(earlier.last, witness);
                    witness.precede(chain.first.node());
                }
            }
        }
    }
}
