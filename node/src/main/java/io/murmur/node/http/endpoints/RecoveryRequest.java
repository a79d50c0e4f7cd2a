package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RecoverySteps;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.api.RecoveryPlan;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The body of {@code POST /ring/recovery}, such as {@code {"regions": ["west"], "nodes": ["e3"], "confirm": "CODE"}}.
 *
 * @param lost the lost nodes, which may already be fenced
 * @param isConfirmed false for a dry run
 */
record RecoveryRequest(Set<NodeId> lost, boolean isConfirmed) {

    private static final String EXAMPLE = "such as {\"regions\": [\"west\"]}";

    /** Parses a request, resolves its names in {@code ring}, and verifies its confirmation code. */
    static RecoveryRequest read(String json, Ring ring) throws HttpStatusException {
        JsonNode body = StrictJson.readObject(json, EXAMPLE);
        StrictJson.allowFields(body, "a recovery", "regions", "nodes", "confirm");
        Set<NodeId> lost = new TreeSet<>(resolve(body, "regions", ring, Member::region));
        lost.addAll(resolve(body, "nodes", ring, Member::name));
        checkRequest(!lost.isEmpty(), "name the lost regions or nodes; expected a JSON object " + EXAMPLE);
        RecoveryRequest request = new RecoveryRequest(lost, body.has("confirm"));
        if (request.isConfirmed()
                && !request.isApplied(ring)
                && !request.code().equals(body.path("confirm").asText())) {
            throw HttpStatusException.badRequest(
                    "the confirmation code does not match these nodes; do a dry run without it to get their code");
        }
        return request;
    }

    /** Resolves each name among the ring's nodes or else the fenced nodes, so that a request can be repeated. */
    private static List<NodeId> resolve(JsonNode body, String field, Ring ring, Function<Member, String> nameOf)
            throws HttpStatusException {
        checkRequest(!body.has(field) || body.path(field).isArray(), "\"" + field + "\" must be an array of names");
        Map<String, List<Member>> current = ring.participants().stream().collect(Collectors.groupingBy(nameOf));
        Map<String, List<Member>> fenced = ring.fenced().stream().collect(Collectors.groupingBy(nameOf));
        List<NodeId> nodes = new ArrayList<>();
        for (JsonNode name : body.path(field)) {
            List<Member> found = current.getOrDefault(name.asText(), fenced.getOrDefault(name.asText(), List.of()));
            if (found.isEmpty()) {
                throw HttpStatusException.badRequest(name + " is not among the ring's " + field + ": "
                        + String.join(", ", new TreeSet<>(current.keySet())));
            }
            found.forEach(member -> nodes.add(member.id()));
        }
        return nodes;
    }

    /** Returns whether {@code ring} already fences all lost nodes. */
    boolean isApplied(Ring ring) {
        return lost.stream().allMatch(ring::isFenced);
    }

    /** Returns the confirmation code. It derives from the node ids, so it fits no other cluster or set of nodes. */
    private String code() {
        return UUID.nameUUIDFromBytes(lost.toString().getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 8);
    }

    /** Renders what a recovery of {@code ring} would remove, and what may be lost. */
    RecoveryPlan dryRun(Ring ring) {
        List<String> lostNames = new ArrayList<>();
        List<String> survivorNames = new ArrayList<>();
        ring.participants().stream()
                .sorted(Comparator.comparing(Member::name))
                .forEach(member -> (isLost(ring, member.id()) ? lostNames : survivorNames).add(member.name()));
        List<RecoveryPlan.Loss> losses = new ArrayList<>();
        ring.caches().values().forEach(cache -> losses.add(loss(ring, cache)));
        losses.add(loss(ring, Caches.locks(ring)));
        Transition aborted = RecoverySteps.isInProgress(ring) ? null : ring.transition();
        String aborts = aborted == null ? "" : RingSteps.describe(ring, aborted.change());
        int voters = ring.voters().size();
        long lostVoters = ring.voters().stream().filter(lost::contains).count();
        return new RecoveryPlan(
                false, code(), lostNames, survivorNames, voters, lostVoters, aborts, ring.partitions(), losses);
    }

    private boolean isLost(Ring ring, NodeId node) {
        return lost.contains(node) || ring.isFenced(node);
    }

    /** Counts the partitions of a cache that have lost some, a majority, or all of their replicas. */
    private RecoveryPlan.Loss loss(Ring ring, CacheSettings cache) {
        int some = 0;
        int majority = 0;
        int all = 0;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            List<NodeId> replicas = ring.owners(partition, cache.replicas());
            long gone = replicas.stream().filter(node -> isLost(ring, node)).count();
            some += gone > 0 ? 1 : 0;
            majority += 2 * gone > replicas.size() ? 1 : 0;
            all += gone == replicas.size() ? 1 : 0;
        }
        return new RecoveryPlan.Loss(cache.name(), some, majority, all);
    }
}
