package io.murmur.cli.admin;

import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.http.api.SafeToStop;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The verdicts on which members may be stopped.
 *
 * @param blockers the reason against stopping each needed member, by node id
 */
record StopSafety(ClusterStatus status, Map<String, String> blockers) {

    private static final String EXPIRED = "it could not start again, because its certificate has expired; renew it";

    static StopSafety query(AdminHttpClient client, ClusterStatus status) throws IOException, InterruptedException {
        Map<String, String> blockers = client.get("/cluster/safe-to-stop", SafeToStop.class).nodes().stream()
                .filter(node -> !node.safe())
                .collect(Collectors.toConcurrentMap(SafeToStop.Verdict::id, node -> String.valueOf(node.reason())));
        // The contacted node knows only its own certificate.
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.invokeAll(status.participants().stream()
                    .filter(member -> member.isAlive() && !member.http().isEmpty())
                    .<Callable<@Nullable String>>map(member ->
                            () -> client.hasExpiredCertificate(member) ? blockers.put(member.id(), EXPIRED) : null)
                    .toList());
        }
        return new StopSafety(status, blockers);
    }

    /**
     * Returns why a node must not be stopped now, or null if that is safe.
     *
     * @param node a name or an id
     * @throws IOException if the contacted node has no ring or does not know the node
     */
    @Nullable
    String blocker(String node) throws IOException {
        if (status.epoch() == 0) {
            throw new IOException("'" + status.node() + "' has no ring yet; specify a member with --http");
        }
        // A member can have the same name as a node that has left.
        List<String> ids = status.nodes().stream()
                .filter(known -> known.name().equals(node) || known.id().equals(node))
                .map(NodeStatus::id)
                .toList();
        if (ids.isEmpty()) {
            throw new IOException("there is no node '" + node + "'; './murmur status' lists the nodes");
        }
        return ids.stream()
                .map(blockers::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Prints the result for all running members. */
    void print(PrintWriter out) {
        status.participants().stream()
                .filter(NodeStatus::isGossiping)
                .collect(Collectors.groupingBy(
                        member -> blockers.getOrDefault(member.id(), ""),
                        TreeMap::new,
                        Collectors.mapping(NodeStatus::name, Collectors.joining(", "))))
                .forEach((reason, names) -> out.println(
                        reason.isEmpty()
                                ? "Safe to stop, one at a time: " + names
                                : "Not safe to stop " + names + ": " + reason));
    }
}
