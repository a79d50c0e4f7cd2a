package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientInfo;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.User;
import io.murmur.transport.Addresses;
import io.netty.channel.Channel;
import java.util.BitSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a session that runs one {@link EvalRequest} and ends. All keys belong to the script's cache,
 * whatever their prefix. Confined to the event loop of the Java client's connection.
 */
final class ScriptConnection implements ClientSession.Connection {

    private static final Set<String> PUBLISHING = Set.of("publish", "spublish");

    private final RespServer server;
    private final EvalRequest script;
    private final MemoryQuota.Account stateMemory;
    private final HotKeySketch hotKeys;
    private final ClientSession session;
    private final CommandResolver resolver;
    private CompletableFuture<?> mayReply = CompletableFuture.completedFuture(true);

    ScriptConnection(RespServer server, long id, EvalRequest script) {
        this.server = server;
        this.script = script;
        this.stateMemory = server.buffers().state().newAccount();
        this.hotKeys = server.host().hotKeysOfThisLoop();
        this.session = new ClientSession(id, script.channel().eventLoop(), script.cache(), this);
        this.resolver = new CommandResolver(server, session, server.redirects().new ClientRouting(false));
        session.setUser(script.user());
        session.setDefaultLevels(new Levels(null, null, script.request().level()));
        session.setRecorderFactory(server.statistics()::newRecorder);
    }

    void run(Consumer<Result> callback) {
        Consumer<Result> end = result -> {
            stateMemory.close();
            if (mayReply.isDone()) {
                callback.accept(result);
            } else {
                mayReply.whenComplete((_, _) -> session.loop().execute(() -> callback.accept(result)));
            }
        };
        if (server.host().notReadyBecause() != null) {
            end.accept(new ClientReply.Failed(Failure.Unavailable.NODE));
            return;
        }
        ResolvedCommand command;
        try {
            command = resolver.resolve(script.command());
        } catch (CommandException e) {
            end.accept(ScriptTransaction.failure(e.reply()));
            return;
        }
        new ScriptTransaction(command, session, script.record(), end)
                .start(server.host().keyspace(), script.waits());
    }

    // ---- commands

    @Override
    public ResolvedCommand resolve(CommandRequest request, CacheSettings selected) {
        ResolvedCommand command = resolver.resolve(request, selected);
        // Without a record, each retry would publish again.
        CommandException.check(
                script.record() != null
                        || !PUBLISHING.contains(command.command().name()),
                "ERR a read-only script cannot publish; use eval");
        return command;
    }

    @Override
    public boolean isPermitted(CommandRequest request, CacheSettings selected) {
        return resolver.isPermitted(request, selected);
    }

    @Override
    public CacheSettings cacheOf(CacheSettings selected, byte[] key) {
        return selected;
    }

    @Override
    public @Nullable AccessDenial denial(CommandRequest request, CacheSettings cache) {
        return resolver.denial(request, cache);
    }

    @Override
    public CommandException deny(AccessDenial denial, boolean isFromScript) {
        server.audit().recordDenial(session, denial, isFromScript);
        return new CommandException(isFromScript ? denial.errorInScript() : denial.error());
    }

    // ---- the client; its retries are detected by the script's record, so a late start is safe

    @Override
    public boolean isClientConnected() {
        return script.request().deadlineNanos() - environment().nanoTime() > 0;
    }

    @Override
    public boolean isOpen() {
        return script.channel().isActive();
    }

    @Override
    public boolean isInputClosed() {
        return !isClientConnected();
    }

    @Override
    public boolean isFireAndForget() {
        return false;
    }

    @Override
    public boolean mayHaveMissedDisconnect(long sinceNanos) {
        return false;
    }

    @Override
    public boolean isAbandoned(long nowNanos) {
        return false;
    }

    @Override
    public ClientInfo info() {
        return ClientInfo.of(session, 0, 0, 0, 0, 0, new ClientInfo.Traffic(0, 0, 1), "eval");
    }

    @Override
    public Channel channel() {
        return script.channel();
    }

    @Override
    public String host() {
        return Addresses.host(channel());
    }

    @Override
    public String address() {
        return Addresses.text(channel().remoteAddress());
    }

    @Override
    public boolean isExternal() {
        return server.host().isExternalClient(channel().remoteAddress());
    }

    @Override
    public ServerMode mode() {
        return ServerMode.STANDALONE;
    }

    @Override
    public int localPort() {
        return server.port(mode());
    }

    @Override
    public @Nullable BitSet masterSlots() {
        return null;
    }

    /** Delays the result, which is the backpressure on a script that has published messages. */
    @Override
    public void pauseUntil(CompletableFuture<?> ready) {
        mayReply = ready;
    }

    // ---- the node

    @Override
    public HotKeySketch hotKeys() {
        return hotKeys;
    }

    @Override
    public SessionEnvironment environment() {
        return server.host().environment();
    }

    @Override
    public MemoryQuota.Account stateMemory() {
        return stateMemory;
    }

    @Override
    public MemoryQuota workingMemory() {
        return server.host().workingMemory();
    }

    @Override
    public long writeTimeoutNanos() {
        return server.host().writeTimeoutNanos();
    }

    /** Always succeeds, because the script's transaction reserves the memory of its replies. */
    @Override
    public boolean tryReserveReply(long bytes) {
        return true;
    }

    // ---- what only the commands use that a script cannot call

    private static UnsupportedOperationException unsupported() {
        return new UnsupportedOperationException("a script cannot control its connection");
    }

    @Override
    public void closeAfterReplies() {
        throw unsupported();
    }

    @Override
    public void setUser(@Nullable User user) {
        throw unsupported();
    }

    @Override
    public void push(Reply message) {
        throw unsupported();
    }

    @Override
    public void afterReplies(Runnable task) {
        throw unsupported();
    }

    @Override
    public void setBlocked(boolean isBlocked) {
        throw unsupported();
    }

    @Override
    public void kill() {
        throw unsupported();
    }
}
