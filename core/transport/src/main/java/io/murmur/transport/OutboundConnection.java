package io.murmur.transport;

import io.murmur.protocol.Message;
import java.util.concurrent.CompletableFuture;

/** The operations of a {@link Connection} that a client needs, so that a simulation can replace the sockets. */
public interface OutboundConnection {

    String address();

    boolean isReady();

    String lastReason();

    Connection.FailureKind failureKind();

    void connect();

    boolean send(Message message);

    long lastWrite();

    boolean mayHaveBeenSent(long write);

    void disconnect();

    void close();

    CompletableFuture<Void> terminated();
}
