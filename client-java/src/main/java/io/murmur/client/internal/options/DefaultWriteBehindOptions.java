package io.murmur.client.internal.options;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.WriteBehindOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link WriteBehindOptions}. Immutable. */
public final class DefaultWriteBehindOptions implements WriteBehindOptions {
    public static final DefaultWriteBehindOptions DEFAULTS = new DefaultWriteBehindOptions(new Settings());

    private final Settings settings;

    /** Modified only before it is passed to the constructor, whose final field publishes it safely. */
    private static final class Settings extends CopyOnWrite<Settings> {
        private Duration maxDelay = Duration.ofSeconds(1);
        private int batchSize = 500;
        private @Nullable Duration ttlAfterWrite;
        private boolean propagatesDeletes;
    }

    private DefaultWriteBehindOptions(Settings settings) {
        checkArgument(settings.batchSize >= 1, "batchSize must be at least 1, not %s", settings.batchSize);
        checkArgument(
                settings.ttlAfterWrite == null || !settings.propagatesDeletes,
                "every row would be deleted when its value expires: choose ttlAfterWrite or propagateDeletes");
        this.settings = settings;
    }

    /** Returns the implementation behind the interface. */
    public static DefaultWriteBehindOptions of(WriteBehindOptions options) {
        return (DefaultWriteBehindOptions) Objects.requireNonNull(options, "options");
    }

    private WriteBehindOptions with(Consumer<Settings> change) {
        return new DefaultWriteBehindOptions(settings.with(change));
    }

    @Override
    public WriteBehindOptions maxDelay(Duration duration) {
        return with(copy -> copy.maxDelay = Durations.checkTimeout("maxDelay", duration));
    }

    public Duration maxDelay() {
        return settings.maxDelay;
    }

    @Override
    public WriteBehindOptions batchSize(int entries) {
        return with(copy -> copy.batchSize = entries);
    }

    public int batchSize() {
        return settings.batchSize;
    }

    @Override
    public WriteBehindOptions ttlAfterWrite(Duration ttl) {
        return with(copy -> copy.ttlAfterWrite = Durations.checkTtl("ttlAfterWrite", ttl));
    }

    public @Nullable Duration ttlAfterWrite() {
        return settings.ttlAfterWrite;
    }

    @Override
    public WriteBehindOptions propagateDeletes() {
        return with(copy -> copy.propagatesDeletes = true);
    }

    public boolean propagatesDeletes() {
        return settings.propagatesDeletes;
    }
}
