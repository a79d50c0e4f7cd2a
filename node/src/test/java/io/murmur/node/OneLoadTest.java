package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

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

/** A thousand callers in four processes want the same value, and the database is asked once. */
@Timeout(120)
class OneLoadTest {

    private static final long QUERY_NANOS = 500_000_000;

    @TempDir
    Path folder = Path.of("");

    private final List<Long> queries = new CopyOnWriteArrayList<>();
    private final AtomicBoolean killsNext = new AtomicBoolean();

    /** The database answers no query before this is complete. */
    private volatile CompletableFuture<Void> mayAnswer = CompletableFuture.completedFuture(null);

    private final List<Process> processes = new ArrayList<>();
    private final List<BufferedReader> outputs = new ArrayList<>();
    private final ServerSocket database = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private TestCluster cluster;

    OneLoadTest() throws IOException {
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
            assertThat(answer(i)).isEqualTo("ready");
        }
    }

    @AfterEach
    void stop() throws IOException {
        processes.forEach(Process::destroyForcibly);
        database.close();
        cluster.close();
    }

    /** Each query takes half a second. */
    private void serve() {
        while (!database.isClosed()) {
            try {
                Socket client = database.accept();
                Thread query = new Thread(() -> answer(client), "query");
                query.setDaemon(true);
                query.start();
            } catch (IOException e) {
                return;
            }
        }
    }

    private void answer(Socket client) {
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
            mayAnswer.join();
            client.getOutputStream().write((value + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void ask(String key) throws IOException {
        for (Process process : processes) {
            try {
                process.outputWriter().write(key + "\n");
                process.outputWriter().flush();
            } catch (IOException e) {
                if (!queries.contains(process.pid())) {
                    throw e;
                }
                // It was killed for its query.
            }
        }
    }

    /** The line that begins with nothing else: libraries log to the same output. */
    private String answer(int process) throws IOException {
        String line = outputs.get(process).readLine();
        while (line != null && !line.matches("ready|(value|nothing|failed).*")) {
            line = outputs.get(process).readLine();
        }
        return line == null ? "killed" : line;
    }

    private List<String> answers() throws IOException {
        List<String> all = new ArrayList<>();
        for (int i = 0; i < processes.size(); i++) {
            all.add(answer(i));
        }
        return all;
    }

    @Test
    @Tag("slow")
    void aMissIsLoadedOnceAndAStaleValueIsAnsweredMeanwhile() throws Exception {
        ask("hot");
        assertThat(answers()).containsOnly("value-1");
        assertThat(queries).hasSize(1);

        long loaded = System.nanoTime();
        Await.until(
                "the value is stale",
                () -> System.nanoTime() - loaded > LoadingProcess.TIME_TO_LIVE.toNanos() + 200_000_000L);
        mayAnswer = new CompletableFuture<>();
        ask("hot");
        assertThat(answers()).as("nobody waits for the query").containsOnly("value-1");
        mayAnswer.complete(null);
        Await.until("it is loaded anew", () -> {
            try {
                ask("hot");
                return answers().stream().allMatch("value-2"::equals);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        assertThat(queries).hasSize(2);
    }

    @Test
    @Tag("soak")
    void whenTheProcessThatRefreshesIsKilledOneOtherLoadsAndAllGetTheFormerValueMeanwhile() throws Exception {
        ask("hot");
        answers();
        killsNext.set(true);

        List<String> answers;
        do {
            // Not without a rest, or the threads of the callers would keep leases from being renewed.
            long asked = System.nanoTime();
            Await.until("the next round is due", () -> System.nanoTime() - asked > QUERY_NANOS);
            ask("hot");
            answers = answers();
            assertThat(answers).allMatch(answer -> answer.matches("killed|(value-[13],?)+"));
        } while (!answers.stream().allMatch(answer -> answer.matches("killed|value-3")));

        assertThat(answers).containsOnlyOnce("killed");
        assertThat(queries).hasSize(3);
    }

    @Test
    @Tag("slow")
    void whenTheProcessThatLoadsIsKilledOneOtherLoads() throws Exception {
        killsNext.set(true);

        ask("hot");

        assertThat(answers())
                .containsOnlyOnce("killed")
                .filteredOn("value-2"::equals)
                .hasSize(3);
        assertThat(queries).hasSize(2).doesNotHaveDuplicates();
    }
}
