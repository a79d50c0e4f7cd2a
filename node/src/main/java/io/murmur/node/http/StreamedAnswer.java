package io.murmur.node.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Answer that goes on, as server-sent events do, until one side closes it. */
final class StreamedAnswer implements AnswerStream {

    private final HttpConnection connection;
    private final Channel channel;
    private final TimeLimit limit;
    private final HttpServer.Bounds bounds;

    private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
    private final AtomicLong unread = new AtomicLong();

    /** @param limit of the time that the reader has */
    StreamedAnswer(HttpConnection connection, Channel channel, TimeLimit limit, HttpServer.Bounds bounds) {
        this.connection = connection;
        this.channel = channel;
        this.limit = limit;
        this.bounds = bounds;
    }

    @Override
    public void send(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        long waits = unread.addAndGet(bytes.length);
        if (!isOpen()) {
            return;
        }
        if (waits > bounds.unreadBytes()) {
            connection.onLoop(() -> connection.drop("it does not read: " + waits + " bytes wait for it"));
        } else {
            connection.onLoop(() -> write(bytes, () -> {}));
        }
    }

    @Override
    public void send(String text, Runnable then) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        unread.addAndGet(bytes.length);
        connection.onLoop(() -> write(bytes, () -> channel.eventLoop().execute(then)));
    }

    private void write(byte[] bytes, Runnable then) {
        if (!connection.isStreaming()) {
            return;
        }
        if (!limit.isRunning()) {
            mindTheReader();
        }
        channel.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes)))
                .addListener(written -> {
                    long left = unread.addAndGet(-bytes.length);
                    if (connection.isStreaming()) {
                        limit.end();
                        if (left > 0) {
                            mindTheReader();
                        }
                        if (written.isSuccess()) {
                            then.run();
                        }
                    }
                });
    }

    /** Whom little is sent is dropped as well, some time after it has ceased to read. */
    private void mindTheReader() {
        limit.begin(bounds.answer(), () -> connection.drop("it does not read"));
    }

    @Override
    public void onClose(Runnable then) {
        closed.thenRun(then);
    }

    @Override
    public boolean isOpen() {
        return !closed.isDone();
    }

    @Override
    public void close() {
        connection.onLoop(connection::finish);
    }

    void ended() {
        closed.complete(null);
    }
}
