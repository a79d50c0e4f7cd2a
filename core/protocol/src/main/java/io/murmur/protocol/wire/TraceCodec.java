package io.murmur.protocol.wire;

import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import io.murmur.protocol.schema.Wire;

/** Encodes and decodes the parts of a {@link Trace} that do not follow the rules of {@link Wire}. */
final class TraceCodec {
    private static final Trace.Kind[] KINDS = Trace.Kind.values();
    private static final Trace.Action[] ACTIONS = Trace.Action.values();
    private static final Trace.Reason[] REASONS = Trace.Reason.values();
    private static final StepResponse.Plain[] RESPONSES = StepResponse.Plain.values();

    private TraceCodec() {}

    static void writeKind(WireWriter out, Trace.Kind kind) {
        out.writeByte(kind.code());
    }

    @Wire.Reader
    static Trace.Kind readKind(WireReader in) {
        return constant(KINDS, in.readByte());
    }

    static void writeAction(WireWriter out, Trace.Action action) {
        out.writeByte(action.code());
    }

    @Wire.Reader
    static Trace.Action readAction(WireReader in) {
        return constant(ACTIONS, in.readByte());
    }

    static void writeReason(WireWriter out, Trace.Reason reason) {
        out.writeByte(reason.code());
    }

    @Wire.Reader
    static Trace.Reason readReason(WireReader in) {
        return constant(REASONS, in.readByte());
    }

    /** Adds 1, so that {@link TracedCall#NEVER} is encoded as 0. */
    static void writeResponseTime(WireWriter out, int micros) {
        out.writeVarint(micros + 1L);
    }

    @Wire.Reader("response time")
    static int readResponseTime(WireReader in) {
        long encoded = in.readVarint();
        if (encoded < 0 || encoded > Integer.MAX_VALUE + 1L) {
            throw new MalformedException("invalid response time in trace: " + encoded);
        }
        return (int) (encoded - 1);
    }

    static void writeResponse(WireWriter out, StepResponse response) {
        out.writeByte(response.code());
        if (response instanceof StepResponse.Refused refused) {
            ClientFormat.writeFailure(out, refused.failure());
        }
    }

    @Wire.Reader
    static StepResponse readResponse(WireReader in) {
        int code = in.readByte();
        return code == StepResponse.Refused.CODE
                ? new StepResponse.Refused(ClientFormat.readFailure(in))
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
