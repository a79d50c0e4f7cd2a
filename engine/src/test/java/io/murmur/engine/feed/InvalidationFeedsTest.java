package io.murmur.engine.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.protocol.ClientReply.Invalidations;
import io.murmur.protocol.ClientRequest;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests paging, gaps and the memory limit of the log that near caches read. */
class InvalidationFeedsTest {

    private static final Key KEY = Key.of("cache", "key");
    private static final Version VERSION = Version.before(1);

    private final ChangeLog<Change> log = new ChangeLog<>(new Random(1), Change::key, start -> {});
    private final long firstId = log.id();

    private Invalidations read(long id, long position) {
        return InvalidationFeeds.read(
                log, new ClientRequest.GetInvalidations(0, 0, 0, "cache", id, position, 0), 6, 5, 0);
    }

    @Test
    void deliversHighestVersionOfEachKeyAcrossGap() {
        log.add(new Change(KEY, VERSION.later(1)));
        log.addGap();
        log.add(new Change(KEY, VERSION));

        Invalidations reply = read(firstId, 0);

        assertThat(reply.versions()).isEqualTo(Map.of(KEY, VERSION.later(1)));
        assertThat(reply.isContiguous()).isFalse();
        assertThat(read(reply.log(), reply.position()).isContiguous()).isTrue();
    }

    @Test
    void confirmsOnlyWithLastPage() {
        for (int i = 0; i <= ClientRequest.MAX_BATCH; i++) {
            log.add(new Change(Key.of("cache", "key" + i), VERSION));
        }

        Invalidations first = read(firstId, 0);

        assertThat(first.confirmedPoll()).isZero();
        assertThat(read(firstId, first.position()).confirmedPoll()).isEqualTo(5);
    }

    @Test
    void slowClientAndUnknownPositionSeeGap() {
        log.setMaxBytes(InvalidationFeeds.MAX_RETAINED_BYTES);
        Key large = new Key("cache", new byte[1 << 10]);
        for (int i = 0; i < InvalidationFeeds.MAX_RETAINED_BYTES >> 10; i++) {
            log.add(new Change(large, VERSION));
        }

        assertThat(read(firstId, 0).isContiguous()).isFalse();
        assertThat(read(firstId, Long.MAX_VALUE).isContiguous()).isFalse();
        assertThat(read(0, read(firstId, 0).position()).isContiguous()).isFalse();
    }
}
