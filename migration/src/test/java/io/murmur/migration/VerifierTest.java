package io.murmur.migration;

import static io.murmur.migration.MemorySide.key;
import static io.murmur.migration.MemorySide.string;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.verify.Verifier;
import io.murmur.redis.rdb.RedisValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VerifierTest {
    private final MemorySide origin = new MemorySide();
    private final MemorySide replica = new MemorySide();
    private final MemoryFollower follower = new MemoryFollower(origin, replica, operation -> {});
    private final List<String> lines = new ArrayList<>();
    private final Verifier verifier =
            new Verifier(origin.named("Redis"), replica.named("Murmur"), task -> task.run(follower), lines::add);

    @Test
    void namesChangedMissingAndExtraKeys() throws Exception {
        follower.write(string("equal", "1"));
        follower.write(string("changed", "1"), string("changed", "2"));
        origin.put(string("missing", "1"));
        replica.put(string("extra", "1"));

        assertThat(verifier.verify(false)).isFalse();
        assertThat(lines)
                .containsExactlyInAnyOrder(
                        "differs: 'changed': the value differs at byte 0",
                        "differs: 'missing': the key exists only in Redis",
                        "differs: 'extra': the key exists only in Murmur",
                        "verified 3 keys: 3 differ, 0 not compared");
    }

    @Test
    void repairCopiesTheKeysThatDiffer() throws Exception {
        follower.write(string("changed", "1"), string("changed", "2"));
        replica.put(string("extra", "1"));

        assertThat(verifier.verify(true)).isFalse();

        assertThat(lines).contains("differs: 'extra': the key exists only in Murmur; copied again");
        assertThat(replica.get(key("changed"))).isSameAs(origin.get(key("changed")));
        assertThat(replica.get(key("extra")).value()).isNull();
    }

    @Test
    void lagIsNoDifference() throws Exception {
        follower.write(string("changed", "1"));
        follower.write(string("deleted", "1"));
        follower.drain();
        follower.write(string("changed", "2"));
        follower.write(string("created", "1"));
        follower.write(RedisKeyState.absent(key("deleted")));

        verifier.compareAll(key -> lines.add("changing " + key));

        assertThat(lines).isEmpty();
    }

    @Test
    void lagHidesNoDifference() throws Exception {
        follower.onChange(verifier::changed);
        follower.write(string("counter", "1"), string("counter", "2"));
        origin.beforeScan(() -> follower.write(string("counter", "2"), string("counter", "3")));

        assertThat(verifier.verify(false)).isFalse();
        assertThat(lines).containsOnlyOnce("differs: 'counter': the value differs at byte 0");
    }

    @Test
    void retriesOmittedKeysAndReportsThoseThatRemain() throws Exception {
        origin.put(string("busy", "1"));
        origin.put(string("hot", "1"));
        follower.omit(key("busy"), 2);
        follower.omit(key("hot"), Integer.MAX_VALUE);

        assertThat(verifier.verify(false)).isFalse();
        assertThat(lines)
                .containsExactly(
                        "differs: 'busy': the key exists only in Redis",
                        "not compared: 'hot' keeps changing",
                        "verified 2 keys: 1 differ, 1 not compared");
    }

    @Test
    void countsAllDifferencesButListsOnlyTheFirst() throws Exception {
        IntStream.range(0, 1_234).forEach(i -> origin.put(string("key" + i, "1")));

        assertThat(verifier.verify(false)).isFalse();
        assertThat(lines)
                .filteredOn(line -> !line.startsWith("verifying"))
                .hasSize(1_001)
                .endsWith("verified 1234 keys: 1234 differ, 0 not compared (the first 1000 are listed)");
    }

    @Test
    void keyMayHaveExpiredOnTheServerWhoseClockIsAhead() throws Exception {
        long inAnHour = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
        origin.put(new RedisKeyState(key("session"), new RedisValue.Text(new byte[1]), inAnHour));
        replica.setClockOffset(Duration.ofHours(1));
        assertThat(verifier.verify(false)).isTrue();

        replica.setClockOffset(Duration.ZERO);
        assertThat(verifier.verify(false)).isFalse();
    }

    @Test
    void comparesFunctionLibraries() throws Exception {
        origin.libraries().putAll(Map.of("equal", "a", "changed", "a", "missing", "a"));
        replica.libraries().putAll(Map.of("equal", "a", "changed", "b", "extra", "a"));

        assertThat(verifier.verify(false)).isFalse();
        assertThat(lines)
                .containsExactlyInAnyOrder(
                        "differs: function library 'changed': the code differs",
                        "differs: function library 'missing': it exists only in Redis",
                        "note: function library 'extra' exists only in Murmur",
                        "verified 0 keys: 2 differ, 0 not compared");
    }
}
