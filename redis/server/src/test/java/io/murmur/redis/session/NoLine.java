package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.security.User;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Of a session that has no connection. */
public class NoLine implements ClientSession.Line {

    @Override
    public void closeBehindAnswers() {}

    @Override
    public void known(@Nullable User user) {}

    @Override
    public boolean hasEnded() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public void push(Reply message) {}

    @Override
    public void afterAnswers(Runnable task) {
        task.run();
    }

    @Override
    public void kill() {}

    @Override
    public void pauseUntil(CompletableFuture<?> ready) {}

    @Override
    public ResolvedCommand resolve(CommandRequest request, CacheSettings cache) {
        throw new UnsupportedOperationException("there is no connection");
    }

    @Override
    public ClientLine seen() {
        throw new UnsupportedOperationException("there is no connection");
    }

    @Override
    public String host() {
        return "127.0.0.1";
    }

    @Override
    public String address() {
        return "127.0.0.1:1";
    }

    @Override
    public String localAddress() {
        return "127.0.0.1:2";
    }

    @Override
    public boolean hasGivenUp(long nowNanos) {
        return false;
    }
}
