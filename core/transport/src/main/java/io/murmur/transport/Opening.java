package io.murmur.transport;

import io.murmur.model.Clock;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.netty.bootstrap.Bootstrap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Facts that every connection of an event loop is opened with.
 *
 * @param hello makes what is said first; asked for each connection
 * @param objection says why a welcome is of no use, since it is another cluster's, or null; asked on the connection's loop
 * @param tls null where the port speaks plain text
 * @param codec creates the codec of one connection, which decides what messages it understands
 * @param scratch space shared by all connections of the loop
 */
public record Opening(
        Supplier<Handshake.Hello> hello,
        Function<Handshake.Welcome, @Nullable String> objection,
        Bootstrap bootstrap,
        @Nullable TlsDialling tls,
        Clock clock,
        Function<Clock, MessageCodec> codec,
        WireWriter scratch) {

    /** The same with another objection. */
    public Opening objecting(Function<Handshake.Welcome, @Nullable String> another) {
        return new Opening(hello, another, bootstrap, tls, clock, codec, scratch);
    }
}
