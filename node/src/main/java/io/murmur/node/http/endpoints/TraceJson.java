package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.RequestOutcome;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Renders request traces as JSON. Traces contain the keys that the client may see, but never values. */
final class TraceJson {

    private TraceJson() {}

    /** Adds a trace to the JSON object. Nodes that are not in {@code ring} are shown by id. */
    static void write(ObjectNode json, Trace trace, @Nullable Ring ring, KeyNames keys) {
        keys.write(json, trace.key());
        writeWithoutKey(json, trace, ring);
        if (json.has("key")) {
            json.put("slot", trace.key().slot());
        } else {
            removeFailureMessages(json);
        }
    }

    /** Removes the messages of failures from a rendered trace, because they may quote its key. */
    static void removeFailureMessages(ObjectNode trace) {
        trace.remove("error");
        trace.findParents("error").forEach(step -> ((ObjectNode) step).remove("error"));
    }

    /** Like {@link #write}, but omits the key. The messages of failures may still quote it. */
    static void writeWithoutKey(ObjectNode json, Trace trace, @Nullable Ring ring) {
        json.put("kind", RepairJson.label(trace.kind()));
        json.put("partition", trace.partition());
        json.put("coordinator", Ring.nameOf(ring, trace.coordinator()));
        json.put("level", trace.level().toString());
        json.put("startedAt", Instant.ofEpochMilli(trace.startedAtMillis()).toString());
        json.put("micros", trace.micros());
        switch (trace.outcome()) {
            case RequestOutcome.InFlight ignored -> json.put("outcome", "in-flight");
            case RequestOutcome.Done done -> json.put("outcome", "done").put("acknowledgements", done.owners());
            case RequestOutcome.Failed failed ->
                json.put("outcome", failed.failure().name())
                        .put("error", failed.failure().message());
        }
        json.put("attempts", trace.attempts());
        json.put("repairs", trace.repairs());
        var steps = json.putArray("steps");
        trace.steps().forEach(step -> write(steps.addObject(), step, trace, ring));
        if (trace.omitted() > 0) {
            json.put("omittedSteps", trace.omitted());
        }
    }

    private static void write(ObjectNode line, TracedCall step, Trace trace, @Nullable Ring ring) {
        line.put("node", Ring.nameOf(ring, step.node()));
        line.put("id", step.node().toString());
        line.put("request", RepairJson.label(step.action()));
        NodeId target = step.target();
        if (target != null) {
            line.put("target", Ring.nameOf(ring, target));
        }
        line.put("reason", RepairJson.label(step.reason()));
        line.put("attempt", step.attempt());
        line.put("sentMicros", step.sentMicros());
        if (step.respondedMicros() == TracedCall.NEVER) {
            line.putNull("respondedMicros");
        } else {
            line.put("respondedMicros", step.respondedMicros());
            line.put("late", trace.isLate(step));
        }
        line.put("response", Trace.displayName(step.response()));
        if (step.response() instanceof StepResponse.Refused refused) {
            line.put("error", refused.failure().message());
        }
    }
}
