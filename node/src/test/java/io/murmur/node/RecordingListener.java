package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.TopicListener;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records each event of a subscription as a line of text. */
class RecordingListener<M> implements TopicListener<M> {

    static final String GAP = "gap";

    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    @Override
    public void onMessage(String channel, M message) {
        events.add(channel + " " + message);
    }

    @Override
    public void onMessagesMissed(String name) {
        events.add(GAP);
    }

    @Override
    public void onError(String name, Throwable error) {
        events.add(name + " " + error);
    }

    /** Waits for the next event. */
    String next() throws InterruptedException {
        String event = events.poll(40, TimeUnit.SECONDS);
        assertThat(event).as("the next event").isNotNull();
        return event;
    }

    /** Waits for the next event that is not a gap. */
    String nextAfterGaps() throws InterruptedException {
        String event = next();
        return event.equals(GAP) ? nextAfterGaps() : event;
    }

    boolean isEmpty() {
        return events.isEmpty();
    }
}
