package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Clients that move amounts between accounts in transactions, and append each transfer to a list. */
final class Transfers implements AutoCloseable {

    private static final int ACCOUNTS = 8;

    private final AtomicInteger acknowledged = new AtomicInteger();
    private final List<CompletableFuture<Void>> clients = new ArrayList<>();
    private volatile boolean isStopped;

    /** Starts one client for each Redis port. */
    Transfers(String cache, int... ports) {
        for (int port : ports) {
            Random random = new Random(clients.size());
            clients.add(CompletableFuture.runAsync(
                    () -> transferUntilStopped(port, cache, random), Thread.ofPlatform()::start));
        }
    }

    private void transferUntilStopped(int port, String cache, Random random) {
        try (RespClient client = new RespClient(port)) {
            client.call("MURMUR", "CACHE", cache);
            while (!isStopped) {
                int from = random.nextInt(ACCOUNTS);
                int to = random.nextInt(ACCOUNTS);
                client.run("MULTI");
                client.run("DECR account" + from);
                client.run("INCR account" + to);
                client.execute("RPUSH", "transfers", from + "" + to + "-".repeat(200));
                assertThat(client.run("EXEC")).doesNotContain("(error)");
                acknowledged.incrementAndGet();
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Waits until the list is paged, and returns the number of acknowledged transfers. */
    int awaitSome() {
        Await.until("transfers are acknowledged", () -> acknowledged.get() >= 30);
        return acknowledged.get();
    }

    /** Asserts that a copy has a minimum number of transfers, and that each balance is the sum of the listed ones. */
    static void assertAtomic(RespClient copy, int minTransfers) throws IOException {
        List<?> transfers = (List<?>) Objects.requireNonNull(copy.call("LRANGE", "transfers", "0", "-1"));
        assertThat(transfers.size()).isGreaterThanOrEqualTo(minTransfers);
        int[] balances = new int[ACCOUNTS];
        for (Object transfer : transfers) {
            balances[((String) transfer).charAt(0) - '0']--;
            balances[((String) transfer).charAt(1) - '0']++;
        }
        for (int account = 0; account < ACCOUNTS; account++) {
            assertThat(copy.run("INCRBY account" + account + " 0")).isEqualTo("" + balances[account]);
        }
    }

    /** Stops the clients, and throws an exception if one has failed. */
    @Override
    public void close() {
        isStopped = true;
        clients.forEach(CompletableFuture::join);
    }
}
