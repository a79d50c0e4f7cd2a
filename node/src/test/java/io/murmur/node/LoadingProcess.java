package io.murmur.node;

import io.murmur.client.Codec;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;

/**
 * A test application in which many threads share one loading cache. For each key on standard input, all threads read
 * the key concurrently, and the distinct results are printed. The loader sends the process ID to a fake database and
 * receives the value.
 */
final class LoadingProcess {

    private static final int CALLERS = 250;

    static final Duration TIME_TO_LIVE = Duration.ofSeconds(4);

    private LoadingProcess() {}

    /** Runs the application. The arguments are a node's address and the port of the fake database. */
    public static void main(String[] arguments) throws Exception {
        int database = Integer.parseInt(arguments[1]);
        LoadingOptions options =
                LoadingOptions.defaults().ttl(TIME_TO_LIVE).staleWhileRevalidate(Duration.ofMinutes(10));
        try (MurmurClient client = MurmurClient.builder().seed(arguments[0]).build()) {
            LoadingCache<String, String> cache = client.cache("default", Codec.string(), Codec.string())
                    .loading(key -> Optional.of(queryDatabase(database)), options);
            System.out.println("ready");
            BufferedReader keys = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String key = keys.readLine(); key != null; key = keys.readLine()) {
                System.out.println(getConcurrently(cache, key));
            }
        }
    }

    private static String queryDatabase(int database) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), database)) {
            socket.getOutputStream().write((ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                    .readLine();
        }
    }

    private static String getConcurrently(LoadingCache<String, String> cache, String key) throws InterruptedException {
        Set<String> results = new ConcurrentSkipListSet<>();
        CountDownLatch start = new CountDownLatch(1);
        Thread[] callers = new Thread[CALLERS];
        for (int caller = 0; caller < CALLERS; caller++) {
            callers[caller] = new Thread(() -> {
                try {
                    start.await();
                    results.add(cache.get(key).orElse("nothing"));
                } catch (InterruptedException | RuntimeException e) {
                    results.add("failed: " + e);
                }
            });
            callers[caller].start();
        }
        start.countDown();
        for (Thread caller : callers) {
            caller.join();
        }
        return String.join(",", results);
    }
}
