package io.murmur.testing.system;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.TransactionContext;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * A client process of {@link BankFaultsTest}. Transfers money until its standard input is closed, and prints one line
 * per transaction: {@code outcome id from to amount}. Each transfer also increments the counter {@code id}.
 *
 * <p>All accounts start at zero. The even ones are keys, and the odd ones are fields of a map. Money stays within a
 * group of four accounts, unless it comes from the hot account.
 */
final class BankWorker {
    static final int ACCOUNTS = 2000;
    private static final int GROUP_SIZE = 4;
    private static final int HOT_ACCOUNT = 0;
    private static final int THREADS = 32;

    enum Outcome {
        COMMITTED,
        FAILED,
        UNKNOWN,
        /** A read-only transaction has found the amount as the sum of a group. */
        AUDITED
    }

    private final PrintStream out =
            new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
    private final MurmurClient client;
    private final Cache<String, Long> cache;
    private final MapView<String, Long> map;
    private volatile boolean isStopped;

    BankWorker(MurmurClient client) {
        this.client = client;
        this.cache = client.cache("default", Codec.string(), Codec.decimal());
        this.map = cache.mapView("accounts", Codec.string(), Codec.decimal());
    }

    /** Takes the seed address, and whether all transfers come from one account. */
    public static void main(String[] arguments) throws Exception {
        // Keeps log lines out of the events.
        System.setOut(System.err);
        try (MurmurClient client = MurmurClient.builder()
                .seed(arguments[0])
                .startTimeout(Duration.ofMinutes(1))
                .build()) {
            new BankWorker(client).run(Boolean.parseBoolean(arguments[1]));
        }
    }

    private void run(boolean isHot) throws Exception {
        List<Thread> threads = IntStream.range(0, THREADS)
                .mapToObj(number -> Thread.startVirtualThread(() -> {
                    while (!isStopped) {
                        runOne(isHot);
                    }
                }))
                .toList();
        System.in.readAllBytes();
        isStopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private void runOne(boolean isHot) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        int group = random.nextInt(ACCOUNTS / GROUP_SIZE) * GROUP_SIZE;
        int to = group + random.nextInt(GROUP_SIZE);
        if (!isHot && random.nextInt(10) == 0) {
            audit(group);
        } else {
            transfer(isHot ? HOT_ACCOUNT : group + random.nextInt(GROUP_SIZE), to, random.nextLong(1, 1000));
        }
    }

    private void transfer(int from, int to, long amount) {
        String id = UUID.randomUUID().toString();
        Outcome outcome = Outcome.COMMITTED;
        try {
            client.transaction(tx -> {
                add(tx, from, -amount);
                add(tx, to, amount);
                tx.increment(cache, id, 1);
            });
        } catch (MurmurException e) {
            System.err.println(e);
            outcome = e.effect() == MurmurException.Effect.NONE ? Outcome.FAILED : Outcome.UNKNOWN;
        }
        out.println(outcome + " " + id + " " + from + " " + to + " " + amount);
    }

    private void audit(int group) {
        try {
            long sum = client.transactionResult(tx -> IntStream.range(group, group + GROUP_SIZE)
                    .mapToLong(account -> balance(tx, account))
                    .sum());
            out.println(Outcome.AUDITED + " - " + group + " " + group + " " + sum);
        } catch (MurmurException e) {
            System.err.println(e);
        }
    }

    long balance(TransactionContext tx, int account) {
        String name = "account-" + account;
        return (account % 2 == 0 ? tx.get(cache, name) : tx.view(map).get(name)).orElse(0L);
    }

    private void add(TransactionContext tx, int account, long amount) {
        long balance = balance(tx, account) + amount;
        if (account % 2 == 0) {
            tx.put(cache, "account-" + account, balance);
        } else {
            tx.view(map).put("account-" + account, balance);
        }
    }
}
