package io.murmur.protocol.wire;

import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import io.murmur.protocol.schema.Wire;

/** Encodes and decodes the parts of a {@link Trace} that do not follow the rules of {@link Wire}. */
final class TraceCodec {
    private static final StepResponse.Plain[] RESPONSES = StepResponse.Plain.values();

    private TraceCodec() {}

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
                : FieldCodec.constant(RESPONSES, code);
    }
}
