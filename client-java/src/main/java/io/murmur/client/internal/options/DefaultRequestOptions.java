package io.murmur.client.internal.options;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.RequestOptions;
import io.murmur.model.Level;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link RequestOptions}. Immutable. */
public final class DefaultRequestOptions implements RequestOptions {
    public static final DefaultRequestOptions DEFAULTS = new DefaultRequestOptions(new Settings());

    private final Settings settings;

    /** Modified only before it is passed to the constructor, whose final field publishes it safely. */
    private static final class Settings {
        private @Nullable Level level;
        private @Nullable Duration ttl;
        private boolean isNoExpiry;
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
        copy.ttl = settings.ttl;
        copy.isNoExpiry = settings.isNoExpiry;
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
        return with(copy -> {
            copy.ttl = Durations.checkPositive("ttl", ttl);
            copy.isNoExpiry = false;
        });
    }

    @Override
    public RequestOptions noExpiry() {
        return with(copy -> {
            copy.ttl = null;
            copy.isNoExpiry = true;
        });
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

    /** Returns whether {@link #ttl} or {@link #noExpiry} was called. */
    public boolean hasTtl() {
        return settings.ttl != null || settings.isNoExpiry;
    }

    /** Returns the TTL as the protocol encodes it. */
    public long wireTtl() {
        if (settings.ttl != null) {
            return TimeUnit.MILLISECONDS.convert(settings.ttl);
        }
        return settings.isNoExpiry ? ClientRequest.TTL_NONE : ClientRequest.TTL_CACHE_DEFAULT;
    }
}
