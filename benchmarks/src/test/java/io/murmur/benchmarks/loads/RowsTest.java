package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.murmur.benchmarks.loads.LoadDriver.Reply;
import io.murmur.benchmarks.loads.LoadDriver.Request;
import io.murmur.benchmarks.loads.LoadDriver.Step;
import io.murmur.cli.Main;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.PortRanges;
import io.murmur.fixtures.RedisRelease;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs one short turn of each row with tiny data, on one node and on Valkey. */
@Tag("redis")
class RowsTest {
    private static final String PROGRAM = RedisRelease.VALKEY_9_1.server().toString();
    private static final String ONLY_MURMUR = "cli-restore|get-one.*|java-(tags|changes|write-behind)|http-.*";
    private static final Closer RESOURCES = Closer.create();

    private static LoadDriver murmur;
    private static LoadDriver valkey;
    private static LoadDriver forgetful;
    private static RedisPool forgetfulRedis;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        List<String> flags = List.of(
                "--set=shards=1", "--set=founding-delay=0s", "--set=partitions=4", "--set=resp.hold-sockets=false");
        int port = PortRanges.reserve(1, 0, 1_000, 2_000, 12_000, 22_000);
        LocalCluster node = new LocalCluster(folder.resolve("murmur"), port, 1, 1, flags, List.of());
        RESOURCES.register(() -> node.kill(0));
        node.startEmpty();
        murmur = drive(Endpoints.of(node, folder, PROGRAM, folder));
        valkey = drive(startValkey(folder.resolve("valkey")));
        Endpoints second = startValkey(folder.resolve("forgetful"));
        forgetful = drive(second);
        forgetfulRedis = RESOURCES.register(new RedisPool(second.redisPorts(), List.of()));
    }

    private static Endpoints startValkey(Path folder) throws IOException {
        OriginalRedis server = OriginalRedis.start(Path.of(PROGRAM), folder);
        RESOURCES.register(server::close);
        return Endpoints.of(server, PROGRAM, folder);
    }

    private static LoadDriver drive(Endpoints endpoints) {
        return new LoadDriver(RESOURCES.register(new Clients(endpoints, LoadDriver::connect, RowsTest::runInThisJvm)));
    }

    private static String runInThisJvm(List<String> arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintWriter writer = new PrintWriter(output, true, UTF_8);
        PrintStream original = System.out;
        // Commands that print values use the standard output directly.
        System.setOut(new PrintStream(output, true, UTF_8));
        try {
            int status = Main.run(writer, writer, arguments.toArray(String[]::new));
            writer.flush();
            assertThat(status).as("%s", output).isZero();
            return output.toString(UTF_8);
        } finally {
            System.setOut(original);
        }
    }

    @AfterAll
    static void stop() throws IOException {
        RESOURCES.close();
    }

    static List<Row> rows() {
        return Rows.ALL;
    }

    @ParameterizedTest
    @MethodSource("rows")
    void completesOnMurmur(Row row) {
        assertCompletes(murmur, row);
    }

    @ParameterizedTest
    @MethodSource("rows")
    void completesOnValkeyIfItHasTheFeature(Row row) {
        if (row.name().matches(ONLY_MURMUR)) {
            assertThat(ask(valkey, Step.PREPARE, row.name(), "tiny").offered()).isFalse();
        } else {
            assertCompletes(valkey, row);
        }
    }

    private static void assertCompletes(LoadDriver driver, Row row) {
        for (Step step : Step.values()) {
            Reply reply = ask(driver, step, row.name(), "tiny");
            assertThat(reply.failure()).as("%s of %s", step, row).isNull();
            assertThat(reply.offered()).isTrue();
            if (step == Step.RUN) {
                assertThat(Objects.requireNonNull(reply.outcome()).calls()).isPositive();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "get, RUN",
        "mget, RUN",
        "hgetall, RUN",
        "zrange, RUN",
        "scan, RUN",
        "dbsize, RUN",
        "java-get, RUN",
        "set, CHECK",
        "mset, CHECK",
        "incr, CHECK",
        "hset, CHECK",
        "zincrby, CHECK",
        "queue, CHECK",
        "xadd, CHECK",
        "pfadd, CHECK",
        "multi, CHECK",
        "script, CHECK",
        "bullmq-add, CHECK",
        "java-put, CHECK",
        "java-list, CHECK",
        "java-transaction, CHECK",
        "cli-import, CHECK"
    })
    void detectsDataThatIsLostBeforeStep(String row, Step step) throws IOException {
        for (Step earlier :
                Stream.of(Step.values()).takeWhile(each -> each != step).toList()) {
            assertThat(ask(forgetful, earlier, row, row).failure()).isNull();
        }
        forgetfulRedis.call("FLUSHALL");

        assertThat(ask(forgetful, step, row, row).failure()).contains("VerifyException");
    }

    @Test
    void detectsWriteThatIsAppliedTwice() throws IOException {
        ask(forgetful, Step.RUN, "incr-pipelined", "twice");
        forgetfulRedis.call("INCR", "counter:visits-twice");

        assertThat(ask(forgetful, Step.CHECK, "incr-pipelined", "twice").failure())
                .contains("101 instead of 100");
    }

    @Test
    void reportsErrorReply() throws IOException {
        forgetfulRedis.call("SET", "counter:visits-error", "text");

        assertThat(ask(forgetful, Step.RUN, "incr-pipelined", "error").failure())
                .contains("not an integer");
    }

    private static Reply ask(LoadDriver driver, Step step, String row, String sizeName) {
        Size size = new Size(sizeName, 1, 3, Size.KeyPattern.SESSIONS, 20, 23, 71, 2, 9, 3);
        return driver.answer(new Request(step, row, size, 0));
    }
}
