package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class LateWritesTest {

    private final Deque<Runnable> thread = new ArrayDeque<>();
    private final LateWrites late = new LateWrites(thread::addLast);
    private final List<LateWrites.Ticket> started = new ArrayList<>();

    /** Otherwise an older cell could be logged after a newer, immediately purgeable one, and outlive it. */
    @Test
    void serializesWritesOfSameKey() {
        late.submit(key(1), started::add);
        late.submit(key(1), started::add);
        late.submit(key(2), started::add);
        assertThat(started).extracting(LateWrites.Ticket::key).containsExactly(key(1), key(2));

        late.decided(started.get(0));
        assertThat(started).hasSize(2);
        late.finish(started.get(0));
        thread.removeFirst().run();

        assertThat(started).extracting(LateWrites.Ticket::key).containsExactly(key(1), key(2), key(1));
    }

    @Test
    void callsBackWhenEarlierWritesAreLoggedOrRejected() {
        List<String> events = new ArrayList<>();
        late.submit(key(1), started::add);
        late.submit(key(2), started::add);
        late.whenDecided(() -> events.add("two"));
        late.submit(key(3), started::add);

        late.decided(started.get(1));
        assertThat(events).isEmpty();
        late.decided(started.get(0));

        assertThat(events).containsExactly("two");
        assertThat(late.undecided()).isEqualTo(1);
    }

    @Test
    void callsBackWhenWritesOfKeyHaveFinished() {
        List<String> events = new ArrayList<>();
        late.submit(key(1), started::add);
        late.submit(key(2), started::add);
        late.whenFinished(key(1), () -> events.add("one"));
        late.whenFinished(key(3), () -> events.add("three"));
        late.decided(started.get(0));
        assertThat(events).containsExactly("three");

        late.finish(started.get(0));
        thread.removeFirst().run();

        assertThat(events).containsExactly("three", "one");
        assertThat(late.isInFlight(key(1))).isFalse();
        assertThat(late.undecided()).isEqualTo(1);
    }
}
