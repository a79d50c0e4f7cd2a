package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.security.User;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A no-op connection for tests that need a session without a socket. */
public class StubConnection implements ClientSession.Connection {

    private final MemoryQuota.Account stateMemory = MemoryQuota.unlimited().newAccount();
    private final HotKeySketch hotKeys = new HotKeySketch(System.nanoTime());

    @Override
    public ServerMode mode() {
        return ServerMode.STANDALONE;
    }

    @Override
    public int localPort() {
        return 6379;
    }

    @Override
    public void closeAfterReplies() {}

    @Override
    public void setBlocked(boolean isBlocked) {}

    @Override
    public void setUser(@Nullable User user) {}

    @Override
    public boolean mayHaveMissedDisconnect(long sinceNanos) {
        return false;
    }

    @Override
    public boolean isClientConnected() {
        return !isInputClosed();
    }

    @Override
    public boolean isFireAndForget() {
        return false;
    }

    @Override
    public boolean isInputClosed() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public void push(Reply message) {}

    @Override
    public long writeTimeoutNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean tryReserveReply(long bytes) {
        return true;
    }

    @Override
    public void afterReplies(Runnable task) {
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
    public boolean isPermitted(CommandRequest request, CacheSettings selected) {
        return denial(request, selected) == null;
    }

    @Override
    public CacheSettings cacheOf(CacheSettings selected, byte[] key) {
        return selected;
    }

    @Override
    public @Nullable AccessDenial denial(CommandRequest request, CacheSettings cache) {
        return null;
    }

    @Override
    public CommandException deny(AccessDenial denial, boolean isFromScript) {
        return new CommandException(denial.error());
    }

    @Override
    public ClientInfo info() {
        throw new UnsupportedOperationException("there is no connection");
    }

    @Override
    public @Nullable BitSet masterSlots() {
        return null;
    }

    @Override
    public boolean isExternal() {
        return false;
    }

    @Override
    public Channel channel() {
        return new EmbeddedChannel();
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
    public boolean isAbandoned(long nowNanos) {
        return false;
    }

    @Override
    public HotKeySketch hotKeys() {
        return hotKeys;
    }

    @Override
    public SessionEnvironment environment() {
        return SessionEnvironment.SYSTEM;
    }

    @Override
    public MemoryQuota.Account stateMemory() {
        return stateMemory;
    }

    @Override
    public MemoryQuota workingMemory() {
        return MemoryQuota.unlimited();
    }
}
