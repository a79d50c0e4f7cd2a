package io.murmur.peer.legacy;

import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireReader;
import java.util.Collection;
import java.util.List;

/**
 * Translates client protocol 7, which the Java clients of 0.4.0 speak. An instance decodes their requests, and is not
 * thread-safe.
 */
public final class Protocol7 extends MessageCodec {

    public static final int VERSION = 7;

    private static final int GET_KEYS = 19;
    private static final int GET_CHANGES = 23;

    public Protocol7(Clock clock) {
        super(clock);
    }

    @Override
    protected Message readBody(WireReader in, HeaderCodec header) {
        if (in.skipIf(GET_KEYS)) {
            return readWithoutLastFlag(GET_KEYS, in, header);
        }
        return in.skipIf(GET_CHANGES) ? readWithoutLastFlag(GET_CHANGES, in, header) : super.readBody(in, header);
    }

    /** Reads a request that has gained a boolean field at its end. An additional zero byte sets it to false. */
    private Message readWithoutLastFlag(int type, WireReader in, HeaderCodec header) {
        byte[] body = new byte[1 + in.remaining() + 1];
        body[0] = (byte) type;
        in.readInto(body, 1, in.remaining());
        WireReader completed = new WireReader(body);
        Message request = super.readBody(completed, header);
        completed.expectEnd();
        return request;
    }

    /** Returns a reply whose encoding is valid in protocol 7, where rings have version 7 and caches have both levels. */
    public static ClientReply translate(ClientReply reply) {
        return switch (reply) {
            case ClientReply.RingReply m ->
                new ClientReply.RingReply(m.id(), m.epoch(), translate(m.ring()), m.wallMillis(), m.leadMillis());
            case ClientReply.CachesReply m -> new ClientReply.CachesReply(m.id(), m.epoch(), withLevels(m.caches()));
            case ClientReply.One m ->
                m.trace() == null ? m : new ClientReply.One(m.id(), m.epoch(), m.result(), translate(m.trace()));
            case ClientReply.Many ignored -> reply;
        };
    }

    /** Reports a read lease as the digest that it stands for. */
    private static Trace translate(Trace trace) {
        List<TracedCall> steps = trace.steps().stream()
                .map(step -> step.response() != StepResponse.Plain.LEASED
                        ? step
                        : new TracedCall(
                                step.node(),
                                step.action(),
                                step.target(),
                                step.reason(),
                                step.attempt(),
                                step.sentMicros(),
                                step.respondedMicros(),
                                StepResponse.Plain.DIGEST))
                .toList();
        return new Trace(
                trace.kind(),
                trace.key(),
                trace.partition(),
                trace.coordinator(),
                trace.level(),
                trace.startedAtMillis(),
                trace.micros(),
                trace.outcome(),
                steps,
                trace.omitted());
    }

    private static Ring translate(Ring ring) {
        return ring.withCaches(withLevels(ring.caches().values()), ring.closed())
                .withVersion(VERSION);
    }

    private static List<CacheSettings> withLevels(Collection<CacheSettings> caches) {
        return caches.stream()
                .map(cache -> cache.withLevels(cache.readLevel(), cache.writeLevel()))
                .toList();
    }
}
