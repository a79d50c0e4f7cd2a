package io.murmur.simulation.listappend;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A graph in which an edge means that one transaction takes effect before another. Auxiliary nodes, which have no
 * transaction, connect many transactions to many others with a linear number of edges.
 */
final class DependencyGraph {

    /** The number of nodes of a cycle from which a shorter cycle is searched. */
    private static final int MAX_SEARCHES = 32;

    /** The reason for an edge. Explanations prefer the cycle with the lowest total cost. */
    enum Dependency {
        WRITE_WRITE(2, "%s wrote %s before the write of %s"),
        WRITE_READ(2, "%s wrote %s, which %s read"),
        READ_WRITE(3, "%s read %s before the write of %s"),
        LANE(4, "%1$s was sent before %3$s in their lane"),
        REAL_TIME(4, "%1$s ended before %3$s started");

        private final int cost;
        private final String format;

        Dependency(int cost, String format) {
            this.cost = cost;
            this.format = format;
        }
    }

    /** An edge, which has no dependency if it only continues another edge. */
    private record Edge(Node from, Node to, @Nullable Dependency dependency, String key) {}

    /** A transaction or an auxiliary node. */
    static final class Node {
        private final @Nullable ListTransaction transaction;
        private final @Nullable ListTransaction witness;
        private final List<Edge> edges = new ArrayList<>(2);
        private int predecessors;

        private Node(@Nullable ListTransaction transaction, @Nullable ListTransaction witness) {
            this.transaction = transaction;
            this.witness = witness;
        }

        void precede(Node next, @Nullable Dependency dependency, String key) {
            edges.add(new Edge(this, next, dependency, key));
            next.predecessors++;
        }

        /** Adds an edge that continues the edges to this node. */
        void precede(Node next) {
            precede(next, null, "");
        }
    }

    /** A chain of auxiliary nodes, one for each of some times. */
    final class Timeline {
        private final NavigableMap<Long, Node> points = new TreeMap<>();

        Timeline(List<Long> times) {
            Node previous = null;
            for (long time : times.stream().sorted().distinct().toList()) {
                Node point = add(new Node(null, null));
                points.put(time, point);
                if (previous != null) {
                    previous.precede(point);
                }
                previous = point;
            }
        }

        Node at(long time) {
            return Objects.requireNonNull(points.get(time));
        }

        /** Makes {@code node} follow all points before {@code time}. */
        void addAfterEarlierPoints(Node node, long time) {
            Map.Entry<Long, Node> point = points.lowerEntry(time);
            if (point != null) {
                point.getValue().precede(node);
            }
        }
    }

    private final List<Node> nodes = new ArrayList<>();

    Node newNode(ListTransaction transaction) {
        return add(new Node(transaction, null));
    }

    /** Returns an auxiliary node whose edges are inferred from {@code witness}, which explanations then mention. */
    Node newWitness(ListTransaction witness) {
        return add(new Node(null, witness));
    }

    private Node add(Node node) {
        nodes.add(node);
        return node;
    }

    /** Returns a short cycle, if there is any cycle. Call it only once. */
    Optional<Anomaly> findCycle() {
        return anyCycle().stream()
                .filter(node -> node.transaction != null)
                .limit(MAX_SEARCHES)
                .map(DependencyGraph::cheapestCycle)
                .min(Comparator.comparingInt(Path::cost))
                .map(cycle -> explain(stepsOf(cycle)));
    }

    /** Returns the nodes of one cycle, or an empty list. */
    private List<Node> anyCycle() {
        Deque<Node> sorted = new ArrayDeque<>();
        nodes.stream().filter(node -> node.predecessors == 0).forEach(sorted::add);
        while (!sorted.isEmpty()) {
            for (Edge edge : sorted.remove().edges) {
                if (--edge.to.predecessors == 0) {
                    sorted.add(edge.to);
                }
            }
        }
        // Each node that the topological sort has left has such a node as a predecessor.
        Map<Node, Node> predecessors = new LinkedHashMap<>();
        nodes.stream()
                .filter(node -> node.predecessors > 0)
                .forEach(node -> node.edges.forEach(edge -> predecessors.putIfAbsent(edge.to, node)));
        if (predecessors.isEmpty()) {
            return List.of();
        }
        List<Node> walk = new ArrayList<>();
        Set<Node> visited = new HashSet<>();
        Node node = predecessors.keySet().iterator().next();
        for (; visited.add(node); node = Objects.requireNonNull(predecessors.get(node))) {
            walk.add(node);
        }
        return walk.subList(walk.indexOf(node), walk.size());
    }

    private record Path(@Nullable Path previous, Edge edge, int cost) {}

    /** Runs Dijkstra's algorithm from a node of a cycle back to that node. */
    private static Path cheapestCycle(Node start) {
        PriorityQueue<Path> paths = new PriorityQueue<>(Comparator.comparingInt(Path::cost));
        Set<Node> visited = new HashSet<>();
        Path path = null;
        Node node = start;
        do {
            if (visited.add(node)) {
                for (Edge edge : node.edges) {
                    int cost = edge.dependency == null ? 0 : edge.dependency.cost;
                    paths.add(new Path(path, edge, path == null ? cost : path.cost + cost));
                }
            }
            path = paths.remove();
            node = path.edge.to;
        } while (!node.equals(start));
        return path;
    }

    /** A dependency of a cycle, with the witnesses on the way to the next transaction. */
    private record Step(ListTransaction from, Dependency dependency, String key, List<ListTransaction> witnesses) {

        String describe(ListTransaction to) {
            return dependency.format.formatted(from.name(), key, to.name())
                    + switch (witnesses.size()) {
                        case 0 -> "";
                        case 1 -> ", as " + witnesses.getFirst().name() + " shows";
                        default ->
                            ", because " + witnesses.getFirst().name() + " ended before "
                                    + witnesses.getLast().name() + " started";
                    };
        }
    }

    /** Returns the steps of a cycle, from the transaction that started first. */
    private static List<Step> stepsOf(Path cycle) {
        List<Step> steps = new ArrayList<>();
        List<ListTransaction> witnesses = new ArrayList<>();
        for (Path path = cycle; path != null; path = path.previous) {
            Edge edge = path.edge;
            if (edge.to.witness != null) {
                witnesses.addFirst(edge.to.witness);
            }
            if (edge.dependency != null) {
                ListTransaction from = Objects.requireNonNull(edge.from.transaction);
                steps.addFirst(new Step(from, edge.dependency, edge.key, List.copyOf(witnesses)));
                witnesses.clear();
            }
        }
        Step first = Collections.min(steps, Comparator.comparingLong(step -> step.from.startNanos()));
        Collections.rotate(steps, -steps.indexOf(first));
        return steps;
    }

    private static Anomaly explain(List<Step> steps) {
        StringBuilder text = new StringBuilder("no order satisfies all of these:");
        for (int index = 0; index < steps.size(); index++) {
            text.append("\n  ").append(steps.get(index).describe(steps.get((index + 1) % steps.size()).from));
        }
        text.append("\nwhere");
        Set<String> keys = steps.stream().map(Step::key).collect(Collectors.toSet());
        steps.stream()
                .flatMap(step -> Stream.concat(Stream.of(step.from), step.witnesses.stream()))
                .filter(transaction -> !transaction.equals(ListTransaction.INITIAL))
                .distinct()
                .forEach(transaction -> text.append("\n  ").append(transaction.describe(keys)));
        List<Dependency> dependencies = steps.stream().map(Step::dependency).toList();
        Anomaly.Kind kind = switch (Collections.frequency(dependencies, Dependency.READ_WRITE)) {
            case 0 -> dependencies.contains(Dependency.WRITE_READ) ? Anomaly.Kind.G1C : Anomaly.Kind.G0;
            case 1 -> Anomaly.Kind.G_SINGLE;
            default -> Anomaly.Kind.G2;
        };
        return new Anomaly(kind, text.toString());
    }
}
