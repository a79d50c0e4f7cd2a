package io.murmur.client.internal.options;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.RequestOptions;
import io.murmur.model.Level;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link RequestOptions}. Immutable. */
public final class DefaultRequestOptions implements RequestOptions {
    public static final DefaultRequestOptions DEFAULTS = new DefaultRequestOptions(new Settings());

    private final Settings settings;

    /** Modified only before it is passed to the constructor, whose final field publishes it safely. */
    private static final class Settings {
        private @Nullable Level level;
        private long wireTtl = AtomicOperation.TTL_KEEP;
        private @Nullable Duration timeout;
        private boolean isSloppy;
        private boolean isTraced;
    }

    private DefaultRequestOptions(Settings settings) {
        this.settings = settings;
    }

    /** Returns the implementation behind the interface. */
    public static DefaultRequestOptions of(RequestOptions options) {
        return (DefaultRequestOptions) Objects.requireNonNull(options, "options");
    }

    private RequestOptions with(Consumer<Settings> change) {
        Settings copy = new Settings();
        copy.level = settings.level;
        copy.wireTtl = settings.wireTtl;
        copy.timeout = settings.timeout;
        copy.isSloppy = settings.isSloppy;
        copy.isTraced = settings.isTraced;
        change.accept(copy);
        return new DefaultRequestOptions(copy);
    }

    @Override
    public RequestOptions consistency(ConsistencyLevel level) {
        return with(
                copy -> copy.level = ((DefaultConsistencyLevel) Objects.requireNonNull(level, "level")).wireLevel());
    }

    @Override
    public RequestOptions ttl(Duration ttl) {
        return with(copy -> copy.wireTtl = Durations.checkTtl("ttl", ttl).toMillis());
    }

    @Override
    public RequestOptions noExpiry() {
        return with(copy -> copy.wireTtl = ClientRequest.TTL_NONE);
    }

    @Override
    public RequestOptions defaultTtl() {
        return with(copy -> copy.wireTtl = ClientRequest.TTL_CACHE_DEFAULT);
    }

    @Override
    public RequestOptions timeout(Duration timeout) {
        return with(copy -> copy.timeout = Durations.checkTimeout("timeout", timeout));
    }

    public @Nullable Duration timeout() {
        return settings.timeout;
    }

    @Override
    public RequestOptions sloppyQuorum() {
        return with(copy -> copy.isSloppy = true);
    }

    public boolean isSloppy() {
        return settings.isSloppy;
    }

    @Override
    public RequestOptions traced() {
        return with(copy -> copy.isTraced = true);
    }

    public boolean isTraced() {
        return settings.isTraced;
    }

    /** Returns the level as the protocol's type, or null for the cache's default. */
    public @Nullable Level wireLevel() {
        return settings.level;
    }

    /** Returns whether {@link #ttl}, {@link #noExpiry} or {@link #defaultTtl} was called. */
    public boolean hasTtl() {
        return settings.wireTtl != AtomicOperation.TTL_KEEP;
    }

    /** Returns the TTL as the protocol encodes it. */
    public long wireTtl() {
        return hasTtl() ? settings.wireTtl : ClientRequest.TTL_CACHE_DEFAULT;
    }

    /** Returns the TTL for an atomic update, which keeps the expiry time if no TTL is set. */
    public long wireUpdateTtl() {
        return settings.wireTtl;
    }
}
