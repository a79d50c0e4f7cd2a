package io.murmur.migration.verify;

import io.murmur.migration.data.Follower;
import java.io.IOException;

/** Lets other threads use a follower between its steps. */
public interface FollowerAccess {
    /** An action on the follower. */
    interface Task {
        void run(Follower follower) throws IOException, InterruptedException;
    }

    /** Runs a task on the follower's thread, waits for its end, and throws its exception. */
    void run(Task task) throws IOException, InterruptedException;
}
