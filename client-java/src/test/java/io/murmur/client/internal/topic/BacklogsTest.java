package io.murmur.client.internal.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.pubsub.TopicMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BacklogsTest {

    private static final int SIZE = 10_000;

    private final List<Runnable> tasks = new ArrayList<>();
    private final Backlogs backlogs = new Backlogs(4 * SIZE, tasks::add);

    private final class Recorder implements Backlogs.Target {
        private final List<Object> events = new ArrayList<>();
        private final Backlogs.Backlog backlog = backlogs.open(this);

        @Override
        public void onMessage(TopicMessage message, boolean isShared) {
            events.add((int) message.channel()[0]);
        }

        @Override
        public void onGap() {
            events.add("gap");
        }

        @Override
        public void onOutage(Throwable cause) {
            events.add("outage");
        }
    }

    private void add(int number, Recorder... recorders) {
        backlogs.add(
                new TopicMessage(false, new byte[] {(byte) number}, new byte[SIZE]),
                Stream.of(recorders).map(recorder -> recorder.backlog).toList());
    }

    private void runListeners() {
        tasks.forEach(Runnable::run);
        tasks.clear();
        assertThat(backlogs.bytes()).isZero();
    }

    @Test
    void deliversEventsInOrderInOneTaskAndMergesAdjacentGaps() {
        Recorder recorder = new Recorder();
        add(1, recorder);
        recorder.backlog.addGap();
        recorder.backlog.addGap();
        add(2, recorder);
        recorder.backlog.addGap();
        recorder.backlog.addOutage(new RuntimeException());

        assertThat(tasks).hasSize(1);
        runListeners();
        recorder.backlog.addGap();
        runListeners();

        assertThat(recorder.events).containsExactly(1, "gap", 2, "gap", "outage", "gap");
    }

    @Test
    void replacesOnlyTheLargestBacklogWithAGap() {
        Recorder slow = new Recorder();
        Recorder other = new Recorder();
        add(1, slow);
        add(2, slow);
        add(3, slow, other);
        add(4, other);
        add(5, slow);

        runListeners();

        assertThat(slow.events).containsExactly("gap", 5);
        assertThat(other.events).containsExactly(3, 4);
    }

    @Test
    void countsAMessageOnceForAllListenersAndSkipsClosedOnes() {
        Recorder[] all = Stream.generate(Recorder::new).limit(100).toArray(Recorder[]::new);
        add(1, all);
        all[0].backlog.close();
        add(2, all);
        all[0].backlog.addGap();

        runListeners();

        assertThat(all[0].events).isEmpty();
        assertThat(Stream.of(all).skip(1)).isNotEmpty().allMatch(recorder -> recorder.events.equals(List.of(1, 2)));
    }
}
