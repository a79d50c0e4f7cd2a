package io.murmur.client.internal.options;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.RequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link RequestOptions}. Immutable. */
public final class DefaultRequestOptions implements RequestOptions {
    public static final DefaultRequestOptions DEFAULTS = new DefaultRequestOptions(new Settings());

    private final Settings settings;

    /** Modified only before it is passed to the constructor, whose final field publishes it safely. */
    private static final class Settings extends CopyOnWrite<Settings> {
        private @Nullable Consistency level;
        private long wireTtl = AtomicOperation.TTL_KEEP;
        private @Nullable Duration timeout;
        private boolean isSloppy;
        private boolean isTraced;
        private List<String> tags = List.of();
    }

    private DefaultRequestOptions(Settings settings) {
        this.settings = settings;
    }

    /** Returns the implementation behind the interface. */
    public static DefaultRequestOptions of(RequestOptions options) {
        return (DefaultRequestOptions) Objects.requireNonNull(options, "options");
    }

    private RequestOptions with(Consumer<Settings> change) {
        return new DefaultRequestOptions(settings.with(change));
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
    public @Nullable Consistency wireLevel() {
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

    @Override
    public RequestOptions tags(String... tags) {
        List<String> distinct = Arrays.stream(Objects.requireNonNull(tags, "tags"))
                .map(DefaultRequestOptions::checkTag)
                .distinct()
                .toList();
        if (distinct.size() > TagGeneration.MAX_PER_ENTRY) {
            throw new IllegalArgumentException(
                    "an entry may have at most " + TagGeneration.MAX_PER_ENTRY + " tags, not " + distinct.size());
        }
        return with(copy -> copy.tags = distinct);
    }

    public List<String> tagNames() {
        return settings.tags;
    }

    public boolean equalsExceptTimeout(DefaultRequestOptions other) {
        return Objects.equals(settings.level, other.settings.level)
                && settings.wireTtl == other.settings.wireTtl
                && settings.isSloppy == other.settings.isSloppy
                && settings.isTraced == other.settings.isTraced
                && settings.tags.equals(other.settings.tags);
    }

    /** Returns the tag, or throws {@link IllegalArgumentException} if it is invalid. */
    public static String checkTag(String tag) {
        if (!TagRecord.isValidTag(Objects.requireNonNull(tag, "tag"))) {
            throw new IllegalArgumentException(
                    "a tag must be 1 to " + TagRecord.MAX_TAG_BYTES + " bytes of valid UTF-8, but was '" + tag + "'");
        }
        return tag;
    }
}
