package io.murmur.examples.scores;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.WriteBehind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * A write-behind example that randomly updates, and occasionally deletes, players' scores. Runs until it is stopped or
 * killed.
 */
public final class Game {

    /** The number of players, named {@code player-0}, {@code player-1} and so on. */
    public static final int PLAYERS = 100_000;

    private static final int THREADS = 200;

    private final WriteBehind<String, Long> scores;
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();

    private Game(WriteBehind<String, Long> scores) {
        this.scores = scores;
    }

    public static void main(String[] arguments) {
        if (arguments.length != 3) {
            System.err.println("arguments: NODE,NODE,... JDBC_URL WRITES_PER_SECOND");
            System.exit(2);
        }
        MurmurClient.Builder nodes = MurmurClient.builder();
        List.of(arguments[0].split(",")).forEach(nodes::seed);
        Cache<String, Long> cache = nodes.build().cache("scores", Codec.string(), Codec.decimal());
        WriteBehind<String, Long> scores = cache.writeBehind(new ScoreTable(arguments[1]), Duration.ofSeconds(1), 2000);
        Runtime.getRuntime().addShutdownHook(new Thread(scores::close));
        new Game(scores).play(Integer.parseInt(arguments[2]));
    }

    private void play(int writesPerSecond) {
        ScheduledExecutorService threads =
                Executors.newScheduledThreadPool(THREADS, Thread.ofVirtual().factory());
        for (int i = 0; i < THREADS && writesPerSecond > 0; i++) {
            threads.scheduleAtFixedRate(this::move, 0, THREADS * 1_000_000L / writesPerSecond, TimeUnit.MICROSECONDS);
        }
        Executors.newSingleThreadScheduledExecutor()
                .scheduleAtFixedRate(
                        () -> System.out.println(done.getAndSet(0) + " writes, " + failed.getAndSet(0) + " failed"),
                        1,
                        1,
                        TimeUnit.SECONDS);
    }

    private void move() {
        RandomGenerator random = ThreadLocalRandom.current();
        String player = "player-" + random.nextInt(PLAYERS);
        try {
            if (random.nextInt(20) == 0) {
                scores.delete(player);
            } else {
                scores.put(player, random.nextLong(1_000_000_000));
            }
            done.incrementAndGet();
        } catch (MurmurException e) {
            failed.incrementAndGet();
        }
    }
}
