package io.murmur.benchmarks.jmh;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.SystemClock;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Measures encoding and decoding of put and get frames, including checksums, with 100-byte values. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class CodecBenchmark {

    /** The message type to measure. */
    public enum Kind {
        GET,
        PUT,
        WRITE,
        WRITTEN
    }

    @Param
    private Kind kind = Kind.GET;

    private final Clock clock = new SystemClock();
    private final MessageCodec codec = new PeerMessageCodec(clock);
    private final WireWriter out = new WireWriter();
    private Message message = new PeerReply.WriteReply(1, 1, null);
    private byte[] frame = new byte[0];

    @Setup
    public void prepare() {
        Key key = Key.of("default", "user:00000000000000000042");
        byte[] value = new byte[100];
        new Random(1).nextBytes(value);
        Version version = new Version(clock.wallMillis() << 16, new NodeId(7, 42));
        long deadlineNanos = clock.monotonicNanos() + TimeUnit.HOURS.toNanos(1);
        message = switch (kind) {
            case GET -> new ClientRequest.Get(123_456, 1, deadlineNanos, key, Consistency.QUORUM);
            case PUT ->
                new ClientRequest.Put(
                        123_456,
                        1,
                        deadlineNanos,
                        key,
                        TypedValue.string(value),
                        ClientRequest.TTL_CACHE_DEFAULT,
                        Consistency.QUORUM);
            case WRITE ->
                new PeerRequest.Write(
                        123_456, 1, deadlineNanos, key, new Cell.Live(version, Cell.NEVER, TypedValue.string(value)));
            case WRITTEN -> new PeerReply.WriteReply(123_456, 1, null);
        };
        codec.write(message, out);
        frame = out.toByteArray();
    }

    @Benchmark
    public int encode() {
        out.clear();
        codec.write(message, out);
        return out.size();
    }

    @Benchmark
    public Message decode() {
        return codec.read(frame);
    }
}
