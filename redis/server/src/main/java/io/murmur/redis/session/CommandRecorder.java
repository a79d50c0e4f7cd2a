package io.murmur.redis.session;

import io.murmur.redis.resp.Reply;

/** Collects the commands that a transaction or a script runs, for statistics and monitoring. Not thread-safe. */
public interface CommandRecorder {

    /** Records nothing. */
    CommandRecorder NONE = new CommandRecorder() {
        @Override
        public void add(ResolvedCommand command, boolean isFromScript, long durationNanos, Reply reply) {}

        @Override
        public void publish() {}
    };

    /** Records a command that has run but may not have taken effect yet. */
    void add(ResolvedCommand command, boolean isFromScript, long durationNanos, Reply reply);

    /** Reports the recorded commands after they have taken effect. Called on the connection's event loop. */
    void publish();
}
