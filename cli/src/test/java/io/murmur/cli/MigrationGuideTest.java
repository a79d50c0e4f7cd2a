package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.io.MoreFiles;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCluster;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;

/** Runs the commands of the guide "Moving from Redis" in order, with TLS on both sides and the guide's ACL rules. */
@Timeout(120)
class MigrationGuideTest {
    private static final Path GUIDE = Path.of("../docs/guides/moving-from-redis.md");
    private static final String URL = "redis://old-redis:6379";

    @TempDir
    private Path folder = Path.of(".");

    private final List<Run> runs = new ArrayList<>();
    private List<String> connectionOptions;
    private RedisDeployment redis;
    private TestCluster cluster;
    private RedisConnection murmur;

    /** A command on its own thread. */
    private final class Run {
        private final StringWriter output = new StringWriter();
        private final FutureTask<Integer> exitCode;
        private final Thread thread;

        /** Starts a line of the guide, with the test's addresses and state folder. */
        Run(String line) {
            List<String> arguments = new ArrayList<>();
            for (String word :
                    Splitter.on(' ').split(line.replace("./murmur ", "").replace("9121", "0"))) {
                arguments.addAll(word.equals(URL) ? connectionOptions : List.of(word));
            }
            arguments.addAll(List.of("--state", folder.resolve("state").toString()));
            PrintWriter writer = new PrintWriter(output, true);
            exitCode = new FutureTask<>(() -> Main.run(writer, writer, arguments.toArray(String[]::new)));
            runs.add(this);
            thread = Thread.ofPlatform().daemon().start(exitCode);
        }

        Run await(String text) {
            Await.until(text, () -> exitCode.isDone() || output.toString().contains(text));
            assertThat(output.toString()).contains(text);
            return this;
        }

        void stop() throws InterruptedException {
            thread.interrupt();
            thread.join();
        }

        String exits(int expected) throws Exception {
            assertThat(exitCode.get()).as("%s", output).isEqualTo(expected);
            return output.toString();
        }
    }

    @BeforeEach
    void startServers() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers(SecurityFiles.tokenUser().replaceFirst("rights: .*", "rights: { \"*\": [admin] }"));
        redis = RedisDeployment.of(RedisRelease.REDIS_7_0, folder)
                .options("--databases", "17")
                .secure("-@all")
                .standalone();
        cluster = new TestCluster(folder, List.of("a"), files.settings());
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).token(SecurityFiles.TOKEN));
        cluster.start("a", files.certificate("a"));
        cluster.awaitConnected();
        murmur = new RedisConnection(
                new HostAndPort("127.0.0.1", cluster.node("a").respPort()),
                new RedisLogin(Tls.context(Pem.certificates(files.file("ca.pem"))), null, SecurityFiles.TOKEN));
        connectionOptions = List.of(
                "rediss://migrator@127.0.0.1:" + redis.master(),
                "--source-password-file=" + Files.writeString(folder.resolve("password"), RedisDeployment.PASSWORD),
                "--source-tls-trust=" + redis.certificate(),
                "--http=127.0.0.1:" + cluster.node("a").httpPort(),
                "--tls-trust=" + files.file("ca.pem"),
                "--token=" + SecurityFiles.TOKEN);
        redis("ACL SETUSER migrator reset");
        redis("SET greeting hello EX 3600");
        redis("RPUSH queue" + " job".repeat(600));
    }

    @AfterEach
    void stopEverything() throws Exception {
        runs.forEach(run -> run.exitCode.cancel(true));
        murmur.close();
        cluster.close();
        redis.close();
    }

    @Test
    @Tag("slow")
    void movesToMurmurAndBack() throws Exception {
        Iterator<String> commands = commands("./murmur ").iterator();
        Iterator<String> setup = commands("redis-cli ").iterator();
        redis(setup.next());
        redis("COPY greeting greeting DB 16");
        redis("SWAPDB 1 2");
        redis("CONFIG SET maxmemory 100000000 maxmemory-policy allkeys-lru notify-keyspace-events Ex timeout 900");
        redis("ACL SETUSER shop on >secret");
        redis("SCRIPT LOAD return");

        assertThat(new Run(commands.next()).exits(1))
                .contains("1 list, 2 string", "warning Murmur does not support SWAPDB", "ok      PSYNC is permitted")
                .contains("warning CLIENT PAUSE is not permitted", "add --skip-database 16")
                .contains("blocker cache 'default' has", "check failed: 2 blockers")
                .contains("users [default, migrator, shop]", "'timeout 900' is not copied", "has loaded scripts")
                .doesNotContain("unknown");
        assertThat(folder.resolve("state")).doesNotExist();

        murmur.call("FLUSHALL");
        String migrate = commands.next() + " --skip-database 16";
        Run forward = new Run(migrate).await("following: ");
        redis("INCR visits");
        String verify = commands.next();
        assertThat(new Run(verify).exits(0)).contains("verified 3 keys: no differences");
        murmur.call("SET", "extra", "1");
        assertThat(new Run(verify + " --repair").exits(1)).contains("differs: 'extra': the key exists only in Murmur");

        redis(setup.next());
        String cutOver = commands.next();
        assertThat(new Run("./murmur migrate roll-back").exits(1)).contains("run 'murmur migrate cut-over'");
        assertThat(new Run(cutOver).exits(0)).contains("clients may switch now");
        assertThat(forward.exits(0)).contains("migration finished").doesNotContain(RedisDeployment.PASSWORD);
        assertThat(RedisConnection.pairs(murmur.call("CONFIG", "GET", "maxmemory*", "notify-*")))
                .containsValues("100000000", "allkeys-lru", "xE");
        assertThat(murmur.call("INCR", "visits")).isEqualTo(2L);
        assertThat(new Run(migrate).exits(1)).contains("has been cut over");

        redis(setup.next());
        Run reverse = new Run(commands.next()).await("following: ");
        assertThat(new Run(cutOver).exits(1)).contains("run 'murmur migrate roll-back'");
        assertThat(new Run(commands.next()).exits(0)).contains("clients may switch now, if you have stopped");
        reverse.exits(0);
        assertThat(redis("INCR visits")).contains("3");
        assertThat(commands).isExhausted();
    }

    @Test
    @Tag("slow")
    void blocksMigrationThatExceedsSizeLimit() throws Exception {
        commands("redis-cli ").forEach(this::redis);
        String migrate = "./murmur migrate start --replace " + URL;
        for (String limit : List.of("max-bytes=1KiB", "max-entries=1")) {
            cluster.node("a")
                    .cacheAdmin()
                    .set("default", List.of("max-bytes=none", limit))
                    .join();
            assertThat(new Run(migrate).exits(1))
                    .contains("blocker database 0 needs about 2 entries", "nothing was changed");
        }
    }

    @Test
    @Tag("soak")
    void scansIfPsyncIsForbiddenAndGoesBackWithoutPause() throws Exception {
        commands("redis-cli ACL").forEach(this::redis);
        redis("ACL SETUSER migrator -psync -client|pause -client|unpause -client|kill");
        String migrate = "./murmur migrate start " + URL;
        assertThat(new Run("./murmur migrate check --replace " + URL).exits(1)).contains("Set notify-keyspace-events");
        commands("redis-cli CONFIG").forEach(this::redis);

        Run forward = new Run(migrate + " --replace").await("following: ");
        redis("INCR visits");
        new Run("./murmur migrate cut-over --no-pause").exits(0);

        assertThat(forward.exits(0))
                .contains("warning PSYNC is not permitted", "Transactions do not arrive atomically");
        assertThat(murmur.call("DBSIZE")).isEqualTo(3L);
        Run reverse = new Run("./murmur migrate reverse " + URL).await("following: ");
        redis("INCR visits");
        assertThat(reverse.exits(1)).contains("applications have written to Redis");
    }

    @Test
    @Tag("slow")
    void resumingDeletesSkippedKeysButNoKeysOfApplications() throws Exception {
        commands("redis-cli ").forEach(this::redis);
        murmur.call("FLUSHALL");
        String migrate = "./murmur migrate start " + URL;
        Path state = Files.createDirectory(folder.resolve("state"));
        new Run(migrate).await("following: ").stop();
        for (Path file : MoreFiles.listFiles(state)) {
            if (Files.size(file) > 0) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .as("%s", file)
                        .endsWith("------");
            }
        }

        new Run(migrate + " --skip-keys queue").await("following: ").stop();
        assertThat(murmur.call("EXISTS", "greeting", "queue")).isEqualTo(1L);

        // A cut-over with another state folder has the same effect.
        murmur.call("DEL", "murmur:migration");
        assertThat(new Run(migrate).exits(1)).contains("Murmur has keys that may be newer");
        assertThat(murmur.call("DBSIZE")).isEqualTo(1L);
    }

    private String redis(String line) {
        String command = line.replace("redis-cli ", "").replace("'", "").replace("PASSWORD", RedisDeployment.PASSWORD);
        return redis.run(redis.master(), command);
    }

    private static List<String> commands(String program) throws IOException {
        return Files.readString(GUIDE)
                .replace("\\\n  ", "")
                .lines()
                .filter(line -> line.startsWith(program))
                .toList();
    }
}
