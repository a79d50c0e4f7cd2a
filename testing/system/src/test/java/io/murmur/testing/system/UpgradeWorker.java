package io.murmur.testing.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * A client process of {@link RollingUpgradeTest}, which runs with the Java client of either release. Exits with status 1
 * at the first failed request or wrong result. Reads one {@link Command} from each input line. When the input ends,
 * reads all its keys again and prints how often it has incremented the shared counter.
 */
final class UpgradeWorker {

    enum Command {
        /** Lowers the request rate, which leaves CPU time for a JVM that is starting. */
        SLOW_DOWN,
        SPEED_UP,
        /** Prints a line after every workload has made progress. */
        REPORT_PROGRESS
    }

    private static final Duration SHORT_PAUSE = Duration.ofMillis(30);
    private static final Duration LONG_PAUSE = Duration.ofMillis(400);
    private static final int ROUNDS_PER_REPORT = 10;

    /** Text that stays large when it is compressed. */
    private static final String PADDING =
            new String(new Random(1).ints(5_000, 'a', 'z').toArray(), 0, 5_000);

    private final String name;
    private final Cache<String, String> cache;
    private final AtomicInteger plainRounds = new AtomicInteger();
    private final AtomicInteger atomicRounds = new AtomicInteger();
    private volatile Duration pause = SHORT_PAUSE;
    private volatile boolean isStopped;

    private UpgradeWorker(String name, MurmurClient client) {
        this.name = name;
        this.cache = client.cache("default", Codec.string(), Codec.string());
    }

    /** Takes the seed address and a unique name. */
    public static void main(String[] arguments) throws Exception {
        PrintStream out = System.out;
        // Keeps log lines out of the replies.
        System.setOut(System.err);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        try (MurmurClient client = MurmurClient.builder()
                .seed(arguments[0])
                .requestTimeout(Duration.ofSeconds(10))
                .build()) {
            new UpgradeWorker(arguments[1], client).run(out);
        }
    }

    private void run(PrintStream out) throws IOException, InterruptedException {
        List<Thread> threads =
                List.of(repeat(plainRounds, this::writeAndDelete), repeat(atomicRounds, this::changeAtomically));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            switch (Command.valueOf(line)) {
                case SLOW_DOWN -> pause = LONG_PAUSE;
                case SPEED_UP -> pause = SHORT_PAUSE;
                case REPORT_PROGRESS -> {
                    awaitProgress();
                    out.println(line);
                }
            }
        }
        isStopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        IntStream.range(0, plainRounds.get()).forEach(this::verify);
        out.println(atomicRounds.get());
    }

    private void awaitProgress() {
        int plain = plainRounds.get() + ROUNDS_PER_REPORT;
        int atomic = atomicRounds.get() + ROUNDS_PER_REPORT;
        while (plainRounds.get() < plain || atomicRounds.get() < atomic) {
            pause();
        }
    }

    private Thread repeat(AtomicInteger rounds, IntConsumer round) {
        return Thread.ofPlatform().start(() -> {
            while (!isStopped) {
                round.accept(rounds.get());
                rounds.incrementAndGet();
                pause();
            }
        });
    }

    private void pause() {
        LockSupport.parkNanos(pause.toNanos());
    }

    private void writeAndDelete(int round) {
        cache.put(name + ":" + round, round + PADDING);
        if (isDeleted(round)) {
            cache.delete(name + ":" + round);
        }
        verify(round);
        verify(round / 2);
    }

    private static boolean isDeleted(int round) {
        return round % 4 == 0;
    }

    private void verify(int round) {
        expect(
                "key " + round,
                isDeleted(round) ? Optional.empty() : Optional.of(round + PADDING),
                cache.get(name + ":" + round));
    }

    private void changeAtomically(int round) {
        // Enough counters that every node coordinates some.
        int counters = 16;
        expect("increment " + round, round / counters + 1L, cache.increment(name + ":counter:" + round % counters, 1));
        cache.increment("shared", 1);
    }

    private static void expect(String subject, Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError(subject + ": expected " + expected + ", but got " + actual);
        }
    }
}
