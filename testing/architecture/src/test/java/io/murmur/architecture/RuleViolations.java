package io.murmur.architecture;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.mapdb.DB;

/** Breaks one architecture rule per method, to verify that the rules can fail. Never executed. */
@SuppressWarnings("unused")
final class RuleViolations {

    private RuleViolations() {}

    static LongSupplier refersToAClock() {
        return System::nanoTime;
    }

    static long readsAClock() {
        return System.currentTimeMillis();
    }

    static Instant readsAnInstant() {
        return Instant.now();
    }

    static double callsMathRandom() {
        return Math.random();
    }

    static UUID createsRandomUuid() {
        return UUID.randomUUID();
    }

    static Random createsUnseededRandom() {
        return new Random();
    }

    static void shuffles(List<String> cards) {
        Collections.shuffle(cards);
    }

    static int usesThreadLocalRandom() {
        return ThreadLocalRandom.current().nextInt();
    }

    static CompletableFuture<Void> runsOnTheDefaultPool() {
        return CompletableFuture.runAsync(() -> {});
    }

    static long usesParallelStream(List<String> words) {
        return words.parallelStream().count();
    }

    static int readsAForeignField(Exposed other) {
        return other.count;
    }

    static Thread startsAThread() {
        return Thread.ofPlatform().start(() -> {});
    }

    static ReentrantLock locks() {
        return new ReentrantLock();
    }

    static synchronized void isSynchronized() {}

    static void usesMapDb(DB db) {
        db.commit();
    }
}
