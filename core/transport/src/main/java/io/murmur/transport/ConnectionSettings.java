package io.murmur.transport;

import io.murmur.model.Clock;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.netty.bootstrap.Bootstrap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The settings that all outbound connections of one event loop share.
 *
 * @param hello creates the first handshake message of each connection
 * @param credentials supplies the credentials to add to {@code hello}, or null if there are none to add; called on a
 *     separate thread before each connection attempt, so it may block
 * @param welcomeValidator returns the reason for rejecting a node of another cluster, or null to accept the node;
 *     called on the event loop
 * @param tls creates TLS handlers, or null for plain text
 * @param codec creates the codec of one connection, which determines the supported messages
 * @param scratch the encoding buffer shared by all connections of the event loop
 */
public record ConnectionSettings(
        Supplier<Handshake.Hello> hello,
        @Nullable Callable<WireCredentials> credentials,
        Function<Handshake.Welcome, @Nullable String> welcomeValidator,
        Bootstrap bootstrap,
        @Nullable ClientTlsFactory tls,
        Clock clock,
        Function<Clock, MessageCodec> codec,
        WireWriter scratch) {

    /** Returns a copy with a different validator for the handshake reply. */
    public ConnectionSettings withWelcomeValidator(Function<Handshake.Welcome, @Nullable String> validator) {
        return new ConnectionSettings(hello, credentials, validator, bootstrap, tls, clock, codec, scratch);
    }
}
