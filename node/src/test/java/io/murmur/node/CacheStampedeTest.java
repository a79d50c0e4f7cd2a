package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that 1,000 threads in four processes cause only one database query when they read the same key. */
@Timeout(120)
class CacheStampedeTest {

    private static final long QUERY_NANOS = 500_000_000;

    @TempDir
    Path folder = Path.of("");

    private final List<Long> queries = new CopyOnWriteArrayList<>();
    private final AtomicBoolean killsNext = new AtomicBoolean();

    /** The fake database delays its responses until this future completes. */
    private volatile CompletableFuture<Void> responseGate = CompletableFuture.completedFuture(null);

    private final List<Process> processes = new ArrayList<>();
    private final List<BufferedReader> outputs = new ArrayList<>();
    private final ServerSocket database = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private TestCluster cluster;

    CacheStampedeTest() throws IOException {
        cluster = new TestCluster(folder, List.of(), java.util.Map.of());
    }

    @BeforeEach
    void start() throws Exception {
        Thread server = new Thread(this::serve, "database");
        server.setDaemon(true);
        server.start();
        cluster = TestCluster.started(folder, "a", "b", "c");
        for (int i = 0; i < 4; i++) {
            Process process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx128m",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            LoadingProcess.class.getName(),
                            "127.0.0.1:" + cluster.port("a"),
                            Integer.toString(database.getLocalPort()))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            processes.add(process);
            outputs.add(process.inputReader());
        }
        for (int i = 0; i < 4; i++) {
            assertThat(reply(i)).isEqualTo("ready");
        }
    }

    @AfterEach
    void stop() throws IOException {
        processes.forEach(Process::destroyForcibly);
        database.close();
        cluster.close();
    }

    /** Runs the fake database. Each query takes half a second. */
    private void serve() {
        while (!database.isClosed()) {
            try {
                Socket client = database.accept();
                Thread query = new Thread(() -> reply(client), "query");
                query.setDaemon(true);
                query.start();
            } catch (IOException e) {
                return;
            }
        }
    }

    private void reply(Socket client) {
        try (client) {
            long pid = Long.parseLong(
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8))
                            .readLine());
            queries.add(pid);
            String value = "value-" + queries.size();
            if (killsNext.compareAndSet(true, false)) {
                ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
                return;
            }
            LockSupport.parkNanos(QUERY_NANOS);
            responseGate.join();
            client.getOutputStream().write((value + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void requestKey(String key) throws IOException {
        for (Process process : processes) {
            try {
                process.outputWriter().write(key + "\n");
                process.outputWriter().flush();
            } catch (IOException e) {
                if (!queries.contains(process.pid())) {
                    throw e;
                }
                // Expected: the test killed this process during its query.
            }
        }
    }

    /** Returns the next result line of a process, skipping log output, or "killed" if the process has exited. */
    private String reply(int process) throws IOException {
        String line = outputs.get(process).readLine();
        while (line != null && !line.matches("ready|(value|nothing|failed).*")) {
            line = outputs.get(process).readLine();
        }
        return line == null ? "killed" : line;
    }

    private List<String> results() throws IOException {
        List<String> all = new ArrayList<>();
        for (int i = 0; i < processes.size(); i++) {
            all.add(reply(i));
        }
        return all;
    }

    @Test
    @Tag("slow")
    void loadsMissOnceAndServesStaleValueDuringRefresh() throws Exception {
        requestKey("hot");
        assertThat(results()).containsOnly("value-1");
        assertThat(queries).hasSize(1);

        long loaded = System.nanoTime();
        Await.until(
                "the value is stale",
                () -> System.nanoTime() - loaded > LoadingProcess.TIME_TO_LIVE.toNanos() + 200_000_000L);
        responseGate = new CompletableFuture<>();
        requestKey("hot");
        assertThat(results()).as("results during the refresh").containsOnly("value-1");
        responseGate.complete(null);
        Await.until("the value is reloaded", () -> {
            try {
                requestKey("hot");
                return results().stream().allMatch("value-2"::equals);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        assertThat(queries).hasSize(2);
    }

    @Test
    @Tag("soak")
    void anotherProcessRefreshesAfterRefresherIsKilled() throws Exception {
        requestKey("hot");
        results();
        killsNext.set(true);

        List<String> results;
        do {
            // Pause between rounds, or the reader threads would starve lease renewal.
            long roundStart = System.nanoTime();
            Await.until("the next round is due", () -> System.nanoTime() - roundStart > QUERY_NANOS);
            requestKey("hot");
            results = results();
            assertThat(results).allMatch(reply -> reply.matches("killed|(value-[13],?)+"));
        } while (!results.stream().allMatch(reply -> reply.matches("killed|value-3")));

        assertThat(results).containsOnlyOnce("killed");
        assertThat(queries).hasSize(3);
    }

    @Test
    @Tag("faults")
    void anotherProcessLoadsAfterLoaderIsKilled() throws Exception {
        killsNext.set(true);

        requestKey("hot");

        assertThat(results())
                .containsOnlyOnce("killed")
                .filteredOn("value-2"::equals)
                .hasSize(3);
        assertThat(queries).hasSize(2).doesNotHaveDuplicates();
    }
}
