package io.murmur.node;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/** Releases a node's resources in reverse order of acquisition. */
final class Teardown {

    /** Releases one resource. */
    interface CloseAction {
        void run() throws IOException, InterruptedException;
    }

    private final Deque<CloseAction> steps = new ArrayDeque<>();

    void add(CloseAction step) {
        steps.push(step);
    }

    /** Runs all steps, even if some fail. Adds their exceptions to {@code failure} as suppressed exceptions. */
    void run(Throwable failure) {
        while (!steps.isEmpty()) {
            try {
                steps.pop().run();
            } catch (IOException | RuntimeException e) {
                failure.addSuppressed(e);
            } catch (InterruptedException e) {
                failure.addSuppressed(e);
                Thread.currentThread().interrupt();
            }
        }
    }
}
