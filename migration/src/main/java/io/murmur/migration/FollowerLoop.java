package io.murmur.migration;

import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.client.MurmurException;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.Progress;
import io.murmur.migration.verify.FollowerAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Steps a follower on one thread, retries after temporary failures, and runs the tasks of other threads between steps.
 */
final class FollowerLoop implements FollowerAccess, AutoCloseable {
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** A failure that repeats is printed again after this time. */
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    /** Creates the follower from the state folder. */
    interface Opener {
        Follower open() throws IOException, InterruptedException;
    }

    private record Request(Task task, CompletableFuture<Boolean> done) {}

    private final Opener opener;
    private final Consumer<String> out;
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final AtomicLong retries = new AtomicLong();
    private volatile Consumer<DatabaseKey> listener = key -> {};
    private volatile Follower follower;
    private volatile boolean isFinished;
    private boolean isClosed;
    private String reported = "";
    private long reportedNanos;

    FollowerLoop(Opener opener, Consumer<String> out) throws IOException, InterruptedException {
        this.opener = opener;
        this.out = out;
        this.follower = open();
    }

    /**
     * Follows until {@link #finish} is called.
     *
     * @throws MigrationException if the migration cannot continue
     */
    void follow() throws IOException, InterruptedException {
        while (!isFinished) {
            Request request = requests.poll(step() ? 0 : RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS);
            if (request != null) {
                serve(request);
            }
        }
    }

    /** Returns false after a temporary failure. */
    private boolean step() throws IOException, InterruptedException {
        try {
            follower.step();
            return true;
        } catch (IOException | MurmurException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (e instanceof MigrationException || (e instanceof MurmurException murmur && !murmur.isTransient())) {
                throw e;
            }
            retries.incrementAndGet();
            String line = "retrying: " + Objects.requireNonNullElse(e.getMessage(), e.toString());
            if (!line.equals(reported) || System.nanoTime() - reportedNanos >= REPORT_INTERVAL.toNanos()) {
                reported = line;
                reportedNanos = System.nanoTime();
                out.accept(line);
            }
            return false;
        }
    }

    private void serve(Request request) throws InterruptedException {
        try {
            request.task().run(follower);
            request.done().complete(true);
        } catch (IOException | RuntimeException e) {
            request.done().completeExceptionally(e);
        } finally {
            request.done().completeExceptionally(stopped());
        }
    }

    /** {@inheritDoc} An interrupt takes effect only before the task starts, which may use the caller's data. */
    @Override
    public void run(Task task) throws IOException, InterruptedException {
        Request request = new Request(task, new CompletableFuture<>());
        synchronized (this) {
            if (isClosed) {
                throw stopped();
            }
            requests.add(request);
        }
        try {
            try {
                request.done().get();
            } catch (InterruptedException e) {
                if (requests.remove(request)) {
                    throw e;
                }
                Thread.currentThread().interrupt();
                Uninterruptibles.getUninterruptibly(request.done());
            }
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            throw cause instanceof IOException failure ? failure : new IOException(cause.getMessage(), cause);
        }
    }

    private static IOException stopped() {
        return new IOException("the migration has stopped");
    }

    /** Replaces the follower with a new one. Call it on the follower's thread. */
    void reopen() throws IOException, InterruptedException {
        follower.close();
        follower = open();
    }

    private Follower open() throws IOException, InterruptedException {
        Follower opened = opener.open();
        opened.onChange(key -> listener.accept(key));
        return opened;
    }

    /** Passes each key that the follower changes from now on to a listener. Thread-safe. */
    void listen(Consumer<DatabaseKey> changed) {
        listener = changed;
    }

    /** Removes the listener. Thread-safe. */
    void stopListening() {
        listener = key -> {};
    }

    /** Runs a task that finishes the follower, and ends {@link #follow} if it succeeds. */
    void finish(Task task) throws IOException, InterruptedException {
        run(current -> {
            task.run(current);
            isFinished = true;
        });
    }

    /**
     * Steps the finished follower for some time.
     *
     * @throws MigrationException if the origin accepts a write
     */
    void checkNoWrites(Duration time) throws IOException, InterruptedException {
        long start = System.nanoTime();
        do {
            if (!step()) {
                Thread.sleep(RETRY_DELAY);
            }
        } while (System.nanoTime() - start < time.toNanos());
    }

    /** Returns the follower's progress. Thread-safe. */
    Progress progress() {
        return follower.progress();
    }

    /** Returns the number of temporary failures. Thread-safe. */
    long retries() {
        return retries.get();
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        for (Request request = requests.poll(); request != null; request = requests.poll()) {
            request.done().completeExceptionally(stopped());
        }
        follower.close();
    }
}
