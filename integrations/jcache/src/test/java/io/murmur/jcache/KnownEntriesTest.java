package io.murmur.jcache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.jcache.KnownEntries.Stored;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests races between local changes and the change feed. */
class KnownEntriesTest {

    private static final Key KEY = Key.of("cache", "key");

    private final KnownEntries known = new KnownEntries();

    private static Stored value(String text) {
        return new Stored(TypedValue.string(text.getBytes(UTF_8)), Optional.empty());
    }

    @Test
    void ignoresStatePolledBeforeLocalChange() {
        known.startPoll();
        known.change(KEY, value("own"), () -> true);

        assertThat(known.compare(KEY, value("older"), () -> value("own"))).isNull();
        assertThat(known.compare(KEY, null, () -> value("own"))).isNull();
    }

    @Test
    void doesNotReportLoadLeaseAsRemoval() {
        known.change(KEY, value("loaded"), () -> true);
        known.startPoll();
        Stored lease =
                new Stored(TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, UUID.randomUUID()), Optional.empty());

        assertThat(known.compare(KEY, lease, () -> lease)).isNull();
        assertThat(known.keys()).containsExactly(KEY);
    }
}
