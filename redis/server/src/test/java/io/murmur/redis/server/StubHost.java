package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.command.cluster.MasterSlots;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.audit.AuditLog;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A ready node with one cache, in one region. */
class StubHost implements RespServer.Host {

    private final HotKeySketch hotKeys = new HotKeySketch(System.nanoTime());
    private final Keyspace keyspace;
    private @Nullable Long isolationNanos;
    private final Channels channels = new Channels(message -> {});

    StubHost(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    void recordIsolation(long nanos) {
        isolationNanos = nanos;
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return isolationNanos != null && isolationNanos - nanos > 0;
    }

    @Override
    public MasterSlots masterSlots() {
        return new MasterSlots(new NodeId(0, 1));
    }

    @Override
    public AuditLog auditLog() {
        return AuditLog.withoutOutput();
    }

    @Override
    public Keyspace keyspace() {
        return keyspace;
    }

    @Override
    public Levels levels() {
        return Levels.CACHE_DEFAULTS;
    }

    @Override
    public CommandOrder order() {
        return CommandOrder.FULL;
    }

    @Override
    public long clientIdBase() {
        return 0;
    }

    @Override
    public Channels channels() {
        return channels;
    }

    @Override
    public ChangeBackend tracker() {
        return new ChangeBackend() {
            @Override
            public void listen(Listener listener) {}

            @Override
            public void track(String cache, Runnable callback) {
                callback.run();
            }

            @Override
            public void stopIf(BooleanSupplier isIdle) {}

            @Override
            public void written(List<Write> writes, Runnable callback) {
                callback.run();
            }
        };
    }

    @Override
    public CacheSettings cache() {
        return CacheSettings.named("default");
    }

    @Override
    public boolean hasOneRegion() {
        return true;
    }

    @Override
    public long writeTimeoutNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public long heapBytes() {
        return 64 << 20;
    }

    @Override
    public Limits limits() {
        return new Limits(Limits.KEY_CEILING_BYTES, 1 << 20);
    }

    @Override
    public MemoryQuota workingMemory() {
        return MemoryQuota.unlimited();
    }

    @Override
    public boolean shouldShedClients() {
        return false;
    }

    @Override
    public @Nullable String notReadyBecause() {
        return null;
    }

    @Override
    public HotKeySketch hotKeysOfThisLoop() {
        return hotKeys;
    }

    @Override
    public SessionEnvironment environment() {
        return SessionEnvironment.SYSTEM;
    }
}
