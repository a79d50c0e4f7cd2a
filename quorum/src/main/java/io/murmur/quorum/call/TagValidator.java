package io.murmur.quorum.call;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.common.QuorumEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the tags of cache entries against the {@linkplain TagRecord tag records}, and extends the TTL of records that
 * would expire before an entry (docs/design/eviction.md#tags). Confined to the shard's thread.
 */
public final class TagValidator {

    /** The timeout of an attempt to extend a record, and the delay before the next attempt. */
    private static final Duration EXTENSION_INTERVAL = Duration.ofSeconds(5);

    private static final int MAX_EXTENSION_RETRIES = 10;

    private final QuorumEnvironment environment;
    private final RequestRouter router;

    public TagValidator(QuorumEnvironment environment, RequestRouter router) {
        this.environment = environment;
        this.router = router;
    }

    /**
     * Reads the records of an entry's tags in parallel. Calls exactly one of the callbacks, possibly before returning.
     *
     * @param entry a {@link TagEnvelope}
     * @param onResult receives whether all records still hold the entry's generations
     */
    public void validate(
            Key key,
            Cell.Live entry,
            Consistency level,
            long deadlineNanos,
            Consumer<Boolean> onResult,
            Consumer<Failure> onFailure) {
        if (TagRecord.isKey(key)) {
            // Only a faulty client puts tags on a tag record. Validating those tags could recurse forever.
            onResult.accept(false);
            return;
        }
        List<TagGeneration> tags = TagEnvelope.tags(entry);
        int[] outstanding = {tags.size()};
        for (TagGeneration tag : tags) {
            Key recordKey = TagRecord.key(key.cache(), tag.tag());
            router.route(recordKey, new ClientRequest.Get(0, 0, deadlineNanos, recordKey, level), reply -> {
                if (outstanding[0] == 0) {
                    return;
                }
                ClientReply.Result result = ((ClientReply.One) reply).result();
                Cell.Live record = result instanceof ClientReply.Value value ? value.cell() : null;
                if (result instanceof ClientReply.Failed failed) {
                    outstanding[0] = 0;
                    onFailure.accept(failed.failure());
                } else if (record == null || !TagRecord.matches(record, tag)) {
                    outstanding[0] = 0;
                    onResult.accept(false);
                } else {
                    if (record.expiresAtMillis() < entry.expiresAtMillis()) {
                        extend(key.cache(), tag.tag(), entry.expiresAtMillis(), 0);
                    }
                    if (--outstanding[0] == 0) {
                        onResult.accept(true);
                    }
                }
            });
        }
    }

    /** Ensures in the background that the records of a cell's tags, if it has any, outlive the cell. */
    public void extendRecords(Key key, @Nullable Cell cell) {
        if (cell instanceof Cell.Live entry && TagEnvelope.isEnvelope(entry)) {
            for (TagGeneration tag : TagEnvelope.tags(entry)) {
                extend(key.cache(), tag.tag(), entry.expiresAtMillis(), MAX_EXTENSION_RETRIES);
            }
        }
    }

    private void extend(String cache, String tag, long untilMillis, int retries) {
        long ttlMillis = Math.max(1, untilMillis - environment.clock().wallMillis());
        ClientRequest.AcquireTag request = new ClientRequest.AcquireTag(
                0,
                0,
                environment.clock().monotonicNanos() + EXTENSION_INTERVAL.toNanos(),
                cache,
                tag,
                ttlMillis > CacheSettings.MAX_TIME_TO_LIVE.toMillis() ? ClientRequest.TTL_NONE : ttlMillis);
        router.route(request.key(), request, reply -> {
            if (retries > 0 && ((ClientReply.One) reply).result() instanceof ClientReply.Failed) {
                environment.timers().after(EXTENSION_INTERVAL, () -> extend(cache, tag, untilMillis, retries - 1));
            }
        });
    }
}
