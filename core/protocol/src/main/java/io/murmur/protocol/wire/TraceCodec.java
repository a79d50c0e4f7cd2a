package io.murmur.protocol.wire;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.RequestOutcome;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes request traces. */
final class TraceCodec {

    private static final int IN_FLIGHT = 0;
    private static final int DONE = 1;
    private static final int FAILED = 2;

    private static final Trace.Kind[] KINDS = Trace.Kind.values();
    private static final Trace.Action[] ACTIONS = Trace.Action.values();
    private static final Trace.Reason[] REASONS = Trace.Reason.values();
    private static final StepResponse.Plain[] RESPONSES = StepResponse.Plain.values();

    private TraceCodec() {}

    static void write(WireWriter out, @Nullable Trace trace) {
        out.writeByte(trace == null ? 0 : 1);
        if (trace != null) {
            out.writeByte(trace.kind().code());
            CellCodec.writeKey(out, trace.key());
            out.writeCount(trace.partition(), Slots.COUNT - 1);
            CellCodec.writeNode(out, trace.coordinator());
            FieldCodec.writeLevel(out, trace.level());
            out.writeLong(trace.startedAtMillis());
            out.writeCount(trace.micros(), Integer.MAX_VALUE);
            writeOutcome(out, trace.outcome());
            out.writeCount(trace.steps().size(), Trace.MAX_STEPS);
            trace.steps().forEach(step -> writeStep(out, step));
            out.writeCount(trace.omitted(), Integer.MAX_VALUE);
        }
    }

    static @Nullable Trace read(WireReader in) {
        if (!in.readBoolean()) {
            return null;
        }
        Trace.Kind kind = constant(KINDS, in.readByte());
        Key key = CellCodec.readKey(in);
        int partition = in.readCount(Slots.COUNT - 1);
        NodeId coordinator = CellCodec.readNode(in);
        Consistency level = FieldCodec.readLevel(in);
        if (level == null) {
            throw new MalformedException("trace lacks a consistency level");
        }
        long startedAtMillis = in.readLong();
        int micros = in.readCount(Integer.MAX_VALUE);
        RequestOutcome outcome = readOutcome(in);
        int count = in.readCount(Trace.MAX_STEPS);
        List<TracedCall> steps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            steps.add(readStep(in));
        }
        return new Trace(
                kind,
                key,
                partition,
                coordinator,
                level,
                startedAtMillis,
                micros,
                outcome,
                List.copyOf(steps),
                in.readCount(Integer.MAX_VALUE));
    }

    private static void writeOutcome(WireWriter out, RequestOutcome outcome) {
        if (outcome instanceof RequestOutcome.InFlight) {
            out.writeByte(IN_FLIGHT);
        } else if (outcome instanceof RequestOutcome.Done done) {
            out.writeByte(DONE);
            out.writeCount(done.owners(), FieldCodec.MAX_OWNERS);
        } else if (outcome instanceof RequestOutcome.Failed failed) {
            out.writeByte(FAILED);
            FailureCodec.write(out, failed.failure());
        } else {
            throw new IllegalStateException("unknown trace outcome type: " + outcome);
        }
    }

    private static RequestOutcome readOutcome(WireReader in) {
        int kind = in.readByte();
        return switch (kind) {
            case IN_FLIGHT -> new RequestOutcome.InFlight();
            case DONE -> new RequestOutcome.Done(in.readCount(FieldCodec.MAX_OWNERS));
            case FAILED -> new RequestOutcome.Failed(FailureCodec.read(in));
            default -> throw new MalformedException("unknown kind of outcome: " + kind);
        };
    }

    private static void writeStep(WireWriter out, TracedCall step) {
        CellCodec.writeNode(out, step.node());
        out.writeByte(step.action().code());
        out.writeByte(step.target() == null ? 0 : 1);
        if (step.target() != null) {
            CellCodec.writeNode(out, step.target());
        }
        out.writeByte(step.reason().code());
        out.writeCount(step.attempt(), Integer.MAX_VALUE);
        out.writeCount(step.sentMicros(), Integer.MAX_VALUE);
        // Add 1 so that NEVER (-1) is encoded as 0.
        out.writeVarint(step.respondedMicros() + 1L);
        out.writeByte(step.response().code());
        if (step.response() instanceof StepResponse.Refused refused) {
            FailureCodec.write(out, refused.failure());
        }
    }

    private static TracedCall readStep(WireReader in) {
        return new TracedCall(
                CellCodec.readNode(in),
                constant(ACTIONS, in.readByte()),
                in.readBoolean() ? CellCodec.readNode(in) : null,
                constant(REASONS, in.readByte()),
                in.readCount(Integer.MAX_VALUE),
                in.readCount(Integer.MAX_VALUE),
                readResponseTime(in),
                readResponse(in));
    }

    private static int readResponseTime(WireReader in) {
        long encoded = in.readVarint();
        if (encoded < 0 || encoded > Integer.MAX_VALUE + 1L) {
            throw new MalformedException("invalid response time in trace: " + encoded);
        }
        return (int) (encoded - 1);
    }

    private static StepResponse readResponse(WireReader in) {
        int code = in.readByte();
        return code == StepResponse.Refused.CODE
                ? new StepResponse.Refused(FailureCodec.read(in))
                : constant(RESPONSES, code);
    }

    private static <E extends Trace.Coded> E constant(E[] all, int code) {
        E constant = Trace.ofCode(all, code);
        if (constant == null) {
            throw new MalformedException("unknown code in trace: " + code);
        }
        return constant;
    }
}
