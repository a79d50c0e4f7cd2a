package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.ClusterView;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.Units;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingChangeRisks;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.node.http.HttpStatusException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses the body of {@code POST /ring/changes}, such as {@code {"change": "leave", "node": "b"}}. The other changes
 * are remove (with {@code evenIfAlive}), replace (with {@code by}), move (with {@code zone}, {@code weight}),
 * replicas (with {@code replicas}, {@code cache}) and abort.
 * A node is identified by its name, id or id prefix. Parsing is strict, because a misinterpreted request would move
 * data. A change with {@link RingChangeRisks} needs {@code acceptRisk}.
 */
record RingChangeRequest(JsonNode body, String kind, ClusterView view, Ring ring) {

    private static final int MAX_LISTED_NAMES = 8;
    private static final String ACCEPT_RISK = "acceptRisk";

    /** Parses and validates a request against {@code ring}, the view's ring. Do not call it on an event loop. */
    static RingChange read(String json, ClusterView view, Ring ring) throws HttpStatusException {
        JsonNode body = StrictJson.readObject(json, "such as {\"change\": \"leave\", \"node\": \"b\"}");
        RingChangeRequest request =
                new RingChangeRequest(body, body.path("change").asText(), view, ring);
        RingChange change = request.change();
        List<String> risks = request.flag(ACCEPT_RISK) ? List.of() : request.risks(change);
        if (!risks.isEmpty()) {
            String reason = String.join("; ", risks) + ". To proceed anyway, add --accept-risk (\"acceptRisk\": true)";
            throw new HttpStatusException(HttpResponseStatus.CONFLICT, "nothing was changed: " + reason);
        }
        return change;
    }

    private List<String> risks(RingChange change) throws HttpStatusException {
        try {
            return RingChangeRisks.of(ring, change, view::isDead);
        } catch (RingSteps.Refused e) {
            throw new HttpStatusException(HttpResponseStatus.CONFLICT, String.valueOf(e.getMessage()));
        }
    }

    private RingChange change() throws HttpStatusException {
        return switch (kind) {
            case "leave" -> leave();
            case "remove" -> remove();
            case "replace" -> replace();
            case "move" -> move();
            case "replicas" -> replicas();
            case "abort" -> abort();
            default ->
                throw HttpStatusException.badRequest(
                        (kind.isEmpty() ? "\"change\" is missing" : "'" + kind + "' is not a valid change")
                                + "; expected leave, remove, replace, move, replicas or abort");
        };
    }

    private RingChange leave() throws HttpStatusException {
        allowFields("node");
        Member member = member();
        checkRequest(
                view.liveness(member.id()) != LivenessState.DEAD,
                "'" + member.name() + "' is dead and cannot transfer its data: use 'ring remove' or 'ring replace'");
        return new RingChange.Leave(member.id());
    }

    private RingChange remove() throws HttpStatusException {
        allowFields("node", "evenIfAlive");
        Member member = member();
        boolean evenIfAlive = flag("evenIfAlive");
        String reason = reasonNotDead(member);
        if (reason != null && !evenIfAlive) {
            throw HttpStatusException.badRequest(
                    reason + ": use 'ring leave', which preserves its data, or force the removal with --even-if-alive"
                            + " (\"evenIfAlive\": true)");
        }
        return new RingChange.Remove(member.id());
    }

    private RingChange replace() throws HttpStatusException {
        allowFields("node", "by");
        Member dead = member();
        String reason = reasonNotDead(dead);
        if (reason != null) {
            throw HttpStatusException.badRequest(reason + ": only a dead member can be replaced");
        }
        return new RingChange.Replace(dead.id(), replacement());
    }

    private RingChange move() throws HttpStatusException {
        allowFields("node", "zone", "weight");
        Member member = member();
        checkRequest(body.has("zone") || body.has("weight"), "'move' needs a zone, a weight, or both");
        String zone = body.has("zone") ? text("zone", "the member's new zone") : member.zone();
        JsonNode weight = body.path("weight");
        if (body.has("weight")
                && !(weight.canConvertToInt()
                        && weight.isIntegralNumber()
                        && weight.intValue() >= 1
                        && weight.intValue() <= Member.MAX_WEIGHT)) {
            throw HttpStatusException.badRequest("the weight must be an integer from 1 to " + Member.MAX_WEIGHT);
        }
        return new RingChange.Move(member.id(), zone, weight.asInt(member.weight()));
    }

    private RingChange replicas() throws HttpStatusException {
        allowFields("replicas", "cache");
        JsonNode replicas = body.path("replicas");
        checkRequest(
                replicas.isInt() && replicas.intValue() >= 1 && replicas.intValue() <= Ring.MAX_CONFIGURED_REPLICAS,
                "\"replicas\" must be an integer from 1 to " + Ring.MAX_CONFIGURED_REPLICAS);
        return new RingChange.SetReplicas(
                body.has("cache") ? text("cache", "the name of a cache") : null, replicas.intValue());
    }

    private RingChange abort() throws HttpStatusException {
        allowFields();
        Transition transition = ring.transition();
        if (transition == null) {
            throw HttpStatusException.badRequest("no ring change is in progress");
        }
        return new RingChange.Abort(transition.change().subject());
    }

    /** Rejects the request if it has a field other than the common and the given ones, since that may be a typo. */
    private void allowFields(String... fields) throws HttpStatusException {
        StrictJson.allowFields(
                body.<ObjectNode>deepCopy().without(List.of("change", ACCEPT_RISK)), "'" + kind + "'", fields);
    }

    private boolean flag(String field) throws HttpStatusException {
        JsonNode value = body.path(field);
        checkRequest(value.isMissingNode() || value.isBoolean(), "\"" + field + "\" must be true or false");
        return value.asBoolean();
    }

    private String text(String field, String meaning) throws HttpStatusException {
        JsonNode value = body.path(field);
        if (!value.isTextual() || value.asText().isBlank()) {
            throw HttpStatusException.badRequest("'" + kind + "' needs \"" + field + "\", a string: " + meaning);
        }
        return value.asText();
    }

    /**
     * Returns why the member cannot be considered dead, or null if it is dead. A member never seen in gossip counts as
     * dead once this node has run long enough.
     */
    private @Nullable String reasonNotDead(Member member) {
        String name = "'" + member.name() + "'";
        return switch (view.liveness(member.id())) {
            case ALIVE -> name + " is alive";
            case SUSPECT -> name + " is suspected but not yet declared dead, which takes a few seconds";
            case UNREACHABLE -> name + " is still gossiping, although this node cannot reach it";
            case DEAD -> null;
            case null ->
                view.isDead(member.id())
                        ? null
                        : name + " has not been seen in gossip yet, but this node has run for only "
                                + Units.duration(view.gossipUptime()) + " and cannot declare it dead before "
                                + Units.duration(ClusterView.DISCOVERY_TIMEOUT);
        };
    }

    private Member member() throws HttpStatusException {
        String name = text("node", "the name of a member, or its id");
        Transition transition = ring.transition();
        if (transition != null && found(name, ring.members()).isEmpty()) {
            for (Member joining : found(name, transition.members())) {
                throw HttpStatusException.badRequest("'" + joining.name()
                        + "' is still joining: wait for the join to finish, or cancel it with 'ring abort'");
            }
        }
        return resolve(name, ring.members(), "member");
    }

    private Member replacement() throws HttpStatusException {
        List<Member> nonMembers = new ArrayList<>();
        for (EndpointView endpoint : view.endpoints()) {
            Member member = endpoint.state().attributes().member();
            if (ring.member(member.id()) == null && endpoint.liveness() != LivenessState.DEAD) {
                nonMembers.add(member);
            }
        }
        String name = text("by", "the name or id of a running node outside the ring");
        return resolve(name, nonMembers, "running node outside the ring");
    }

    private static List<Member> found(String name, List<Member> candidates) {
        return candidates.stream()
                .filter(member -> member.name().equals(name)
                        || (name.length() >= 4 && member.id().toString().startsWith(name)))
                .toList();
    }

    private static Member resolve(String name, List<Member> candidates, String kind) throws HttpStatusException {
        List<Member> found = found(name, candidates);
        if (found.size() == 1) {
            return found.get(0);
        }
        Set<String> names = new TreeSet<>();
        if (found.isEmpty()) {
            candidates.forEach(member -> names.add(member.name()));
        } else {
            found.forEach(member -> names.add(member.id().abbreviated()));
        }
        String listed = names.stream().limit(MAX_LISTED_NAMES).collect(Collectors.joining(", "));
        throw HttpStatusException.badRequest(
                "'" + name + "' matches " + (found.isEmpty() ? "no " : "more than one ") + kind
                        + (names.isEmpty()
                                ? " (none exists)"
                                : "; candidates: " + listed + (names.size() > MAX_LISTED_NAMES ? " and more" : "")));
    }
}
