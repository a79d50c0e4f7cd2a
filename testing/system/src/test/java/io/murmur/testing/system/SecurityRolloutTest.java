package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.murmur.cli.Main;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.PreviousRelease;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.security.SecretHash;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Follows the security guide with three node processes: turns security on, changes the CA, and turns security off
 * again. The Java client and Lettuce run throughout: no request may
 * fail, and nothing may be lost. Logs are in {@code target/security-rollout}.
 */
@Tag("soak")
@Timeout(1200)
class SecurityRolloutTest {

    private static final int NODES = 3;
    private static final Path FOLDER = Path.of("target", "security-rollout").toAbsolutePath();
    private static final Path NODE_TRUST = FOLDER.resolve("trust.pem");
    private static final Path CLIENT_TRUST = FOLDER.resolve("client-trust.pem");
    private static final String CLASS_PATH = System.getProperty("java.class.path");
    private static final String HTTP_TOKEN = "token-of-this-test";
    private static final String PASSWORD = "password-of-this-test";

    private final String[] modes = new String[NODES];
    private final String[] classPaths = new String[NODES];
    private final List<Application> applications = new ArrayList<>();

    private final LocalCluster cluster = NodeProcesses.builder(FOLDER, NODES)
            .settings("shards=2", "partitions=64")
            // Long enough that a stall of the machine fails no request.
            .settings("timeouts.read=10s", "timeouts.write=10s")
            .jvmOptions("-Xmx256m", "-XX:TieredStopAtLevel=1")
            .command((node, command) -> {
                List<String> words = new ArrayList<>(command);
                words.set(words.indexOf("-cp") + 1, classPaths[node]);
                words.addAll(List.of(
                        "--set=security=" + modes[node],
                        "--set=http.token=" + HTTP_TOKEN,
                        "--set=users=" + FOLDER.resolve("users.yaml"),
                        "--set=tls.trust=" + NODE_TRUST,
                        "--set=tls.certificate=" + FOLDER.resolve(LocalCluster.name(node) + ".pem"),
                        "--set=tls.key=" + FOLDER.resolve(LocalCluster.name(node) + ".key")));
                return words;
            })
            .build();

    /** Writes, reads and increments through both clients, and checks every result. */
    private final class Application implements AutoCloseable {

        private final String name = "application-" + applications.size();
        private final MurmurClient java;
        private final Cache<String, String> cache;
        private final RedisClusterClient lettuce;
        private final RedisAdvancedClusterCommands<String, String> redis;
        private final AtomicLong javaRounds = new AtomicLong();
        private final AtomicLong redisRounds = new AtomicLong();
        private final Load load;

        Application(boolean isSecure) {
            MurmurClient.Builder builder = MurmurClient.builder()
                    .seed(cluster.address(0))
                    .clientName(name)
                    .startTimeout(Duration.ofSeconds(30))
                    .requestTimeout(Duration.ofSeconds(20));
            java = (isSecure ? builder.tls(CLIENT_TRUST).credentials("shop", PASSWORD) : builder).build();
            cache = java.cache("default", Codec.string(), Codec.string());
            lettuce = RedisClusterClient.create(IntStream.range(0, NODES)
                    .mapToObj(node -> RedisURI.Builder.redis(cluster.host(node), cluster.clusterModePort(node)))
                    .map(uri -> isSecure ? uri.withSsl(true).withAuthentication("shop", PASSWORD) : uri)
                    .map(RedisURI.Builder::build)
                    .toList());
            lettuce.setOptions(ClusterClientOptions.builder()
                    .sslOptions(SslOptions.builder()
                            .trustManager(CLIENT_TRUST.toFile())
                            .build())
                    .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                            .enablePeriodicRefresh(Duration.ofSeconds(1))
                            .build())
                    .build());
            redis = lettuce.connect().sync();
            load = new Load(2, thread -> {
                if (thread == 0) {
                    runJavaRound(javaRounds.get());
                } else {
                    runRedisRound(redisRounds.get());
                }
                Await.elapse(Duration.ofMillis(100));
            });
            applications.add(this);
        }

        private void runJavaRound(long round) {
            cache.put(name + ":java:" + round, "value " + round);
            assertThat(cache.get(name + ":java:" + round / 2)).contains("value " + round / 2);
            assertThat(cache.increment(name + ":java-counter:" + round % 16, 1)).isEqualTo(round / 16 + 1);
            javaRounds.incrementAndGet();
        }

        private void runRedisRound(long round) {
            redis.set(name + ":redis:" + round, "value " + round);
            assertThat(redis.get(name + ":redis:" + round / 2)).isEqualTo("value " + round / 2);
            assertThat(redis.incr(name + ":redis-counter:" + round % 16)).isEqualTo(round / 16 + 1);
            redisRounds.incrementAndGet();
        }

        void awaitProgress() {
            load.awaitMore("rounds", () -> Math.min(javaRounds.get(), redisRounds.get()), 16);
        }

        /** Stops the load, and reads every key that it has written. */
        void verifyAndClose() {
            load.close();
            for (long round = 0; round < javaRounds.get(); round++) {
                assertThat(cache.get(name + ":java:" + round)).contains("value " + round);
            }
            for (long round = 0; round < redisRounds.get(); round++) {
                assertThat(redis.get(name + ":redis:" + round)).isEqualTo("value " + round);
            }
            System.out.printf("%s verified %s Java and %s Redis rounds%n", name, javaRounds, redisRounds);
            close();
        }

        @Override
        public void close() {
            try (java;
                    lettuce) {
                load.close();
            }
        }
    }

    @AfterEach
    void stop() {
        try (cluster) {
            applications.forEach(Application::close);
        }
    }

    /** Starts the nodes, and returns the certificate of their CA. */
    private String startCluster(String classPath, String mode) throws IOException, InterruptedException {
        Arrays.fill(classPaths, classPath);
        Arrays.fill(modes, mode);
        cluster.checkPorts();
        cluster.prepareFolder();
        String oldCa = createAuthority("old");
        installCertificates("old");
        replace(NODE_TRUST, oldCa);
        replace(CLIENT_TRUST, oldCa);
        Files.writeString(
                FOLDER.resolve("users.yaml"),
                "- {name: shop, password: '%s', rights: {'*': [read, write]}}"
                        .formatted(SecretHash.OfPassword.create(PASSWORD, 1000).text()));
        cluster.startFounders();
        awaitHealthy(mode.equals("on"));
        return oldCa;
    }

    @Test
    void turnsSecurityOnWhileUpgrading() throws Exception {
        startCluster(PreviousRelease.compatibleClassPathOr(ClusterVersion.RELEASED.oldest(), CLASS_PATH), "off");

        Application plain = new Application(false);
        roll("optional", false, plain);
        assertThat(murmur(true, 0, "upgrade", "finalize")).startsWith("0:");
        plain.awaitProgress();
        Application secure = new Application(true);
        awaitStatus(status -> status.startsWith("4:") && status.contains(plain.name));
        plain.verifyAndClose();
        awaitStatus(status -> status.startsWith("0:") && status.contains("Ready for 'security: on'"));
        roll("on", true, secure);
        secure.verifyAndClose();
    }

    @Test
    void changesCaAndTurnsSecurityOff() throws Exception {
        String oldCa = startCluster(CLASS_PATH, "on");
        Application secure = new Application(true);

        changeAuthority(oldCa, createAuthority("new"), secure);

        roll("optional", true, secure);
        Application plainAgain = new Application(false);
        secure.verifyAndClose();
        roll("off", false, plainAgain);
        plainAgain.verifyAndClose();
    }

    private void changeAuthority(String oldCa, String newCa, Application load) throws IOException {
        long lossesBefore = logLinesWith("lost connection");
        replace(NODE_TRUST, oldCa + newCa);
        replace(CLIENT_TRUST, oldCa + newCa);
        // Each node shows its issuer and its trusted CAs.
        awaitStatus(status -> occurrences(status, "CN=") == 3 * NODES);

        installCertificates("new");
        Nodes.await("the nodes have loaded their certificates", () -> logLinesWith("(reload 2)") == NODES);
        load.awaitProgress();

        replace(NODE_TRUST, newCa);
        replace(CLIENT_TRUST, newCa);
        awaitStatus(status -> occurrences(status, "CN=") == 2 * NODES);
        // Continues for longer than a connection of the old CA can last.
        for (int i = 0; i < 8; i++) {
            load.awaitProgress();
        }
        assertThat(logLinesWith("lost connection")).isEqualTo(lossesBefore);
    }

    private static long occurrences(String text, String part) {
        return Pattern.compile(part, Pattern.LITERAL).matcher(text).results().count();
    }

    private static long logLinesWith(String part) throws IOException {
        long count = 0;
        for (int node = 0; node < NODES; node++) {
            count += occurrences(Files.readString(FOLDER.resolve(LocalCluster.name(node) + ".log")), part);
        }
        return count;
    }

    private void roll(String mode, boolean usesTls, Application load) throws IOException, InterruptedException {
        // Lettuce connects to a node with its first command for it, and fails that command if the node is down.
        load.awaitProgress();
        for (int node = 0; node < NODES; node++) {
            cluster.process(node).destroy();
            cluster.process(node).waitFor();
            modes[node] = mode;
            classPaths[node] = CLASS_PATH;
            cluster.start(node);
            awaitHealthy(usesTls);
            load.awaitProgress();
        }
    }

    /** Waits until each node says that any node may be stopped. */
    private void awaitHealthy(boolean usesTls) {
        for (int node = 0; node < NODES; node++) {
            int asked = node;
            String next = LocalCluster.name((node + 1) % NODES);
            await(() -> murmur(usesTls, asked, "status", "--safe-to-stop", next), text -> text.startsWith("0:"));
        }
    }

    private void awaitStatus(Predicate<String> condition) {
        System.out.println(await(() -> murmur(true, 0, "status", "--security"), condition));
    }

    private static String await(Supplier<String> command, Predicate<String> condition) {
        return Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(2))
                .atMost(Duration.ofMinutes(3))
                .until(command::get, condition);
    }

    /** Runs a command, and returns its exit code, a colon and its output. */
    private String murmur(boolean usesTls, int node, String... arguments) {
        List<String> words = new ArrayList<>(List.of(arguments));
        words.addAll(List.of("--http", cluster.host(node) + ":" + cluster.httpPort(node), "--token", HTTP_TOKEN));
        if (usesTls) {
            words.addAll(List.of("--tls-trust", CLIENT_TRUST.toString()));
        }
        StringWriter output = new StringWriter();
        int exitCode = Main.run(new PrintWriter(output), new PrintWriter(output), words.toArray(String[]::new));
        return exitCode + ":\n" + output;
    }

    /** Creates a CA and the nodes' certificates in a folder, and returns the CA's certificate. */
    private static String createAuthority(String folder) throws IOException {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        int exitCode = Main.run(writer, writer, "init", FOLDER.resolve(folder).toString(), "a", "b", "c");
        assertThat(exitCode).as("%s", output).isZero();
        return Files.readString(FOLDER.resolve(folder).resolve("ca.pem"));
    }

    private static void installCertificates(String folder) throws IOException {
        for (String node : List.of("a", "b", "c")) {
            for (String suffix : List.of(".pem", ".key")) {
                Path file = FOLDER.resolve(Path.of(folder, "hosts", node, "node" + suffix));
                replace(FOLDER.resolve(node + suffix), Files.readString(file));
            }
        }
    }

    private static void replace(Path file, String content) throws IOException {
        Files.move(Files.writeString(FOLDER.resolve("next"), content), file, StandardCopyOption.ATOMIC_MOVE);
    }
}
