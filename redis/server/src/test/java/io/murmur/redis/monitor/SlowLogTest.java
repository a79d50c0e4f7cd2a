package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StubCommands;
import io.murmur.redis.session.StubConnection;
import io.murmur.spi.timing.RequestTimes;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlowLogTest {

    private final SlowLog log = new SlowLog(Duration.ZERO);
    private final ClientSession session =
            new ClientSession(1, new EmbeddedChannel().eventLoop(), CacheSettings.named("test"), new StubConnection());

    private void add(String... arguments) {
        log.add(request(arguments), RequestTimes.of(7000));
    }

    private SlowRequest request(String... arguments) {
        String name = arguments[0].equals("config") ? "config|set" : arguments[0];
        Command command =
                arguments[0].equals("get") ? CommandTable.get("get") : StubCommands.of(name + " -1 - - -", call -> {});
        return SlowRequest.of(
                new ResolvedCommand(command, CommandRequest.of(arguments), Levels.CACHE_DEFAULTS, session.cache()),
                session);
    }

    private List<String> newest() {
        return log.latest(1).get(0).request().arguments().stream()
                .map(argument -> new String(argument, UTF_8))
                .toList();
    }

    @Test
    void entryRecordsClientCommandAndTime() {
        session.setName("shop");
        add("get", "a");
        add("get", "b");

        SlowLog.Entry entry = log.latest(10).get(0);
        assertThat(entry.id()).isEqualTo(1);
        assertThat(entry.times().nanos()).isEqualTo(7000);
        assertThat(entry.request().client()).isEqualTo(new SlowRequest.Client("127.0.0.1:1", null, "shop"));
        assertThat(entry.request().cache()).isEqualTo("test");
        assertThat(entry.request().key()).asString(UTF_8).isEqualTo("b");
        assertThat(newest()).containsExactly("get", "b");
    }

    @Test
    void truncatesLongCommands() {
        add(Collections.nCopies(32, "x").toArray(String[]::new));
        assertThat(newest()).hasSize(32).containsOnly("x");
        add(Collections.nCopies(33, "x").toArray(String[]::new));
        assertThat(newest()).hasSize(32).endsWith("x", "... (2 more arguments)");
        add("x".repeat(128), "y".repeat(130));
        assertThat(newest()).containsExactly("x".repeat(128), "y".repeat(128) + "... (2 more bytes)");
    }

    @Test
    void boundsKeyAndClientName() {
        session.setName("n".repeat(100_000));
        add("get", "k".repeat(100_000));

        assertThat(log.latest(1).getFirst().bytes()).isLessThan(1000);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "auth hunter2",
                "auth alice hunter2",
                "hello 3 AUTH alice hunter2 setname shop",
                "hello 3 setname auth auth alice hunter2",
                "hello auth alice hunter2",
                "config set maxmemory 1 requirepass hunter2",
                "config set primaryauth hunter2",
                "config set tls-key-file-pass hunter2"
            })
    void neverStoresPasswords(String line) {
        add(line.split(" "));

        assertThat(newest()).contains("(redacted)").doesNotContain("hunter2");
    }

    @Test
    void feedsLatencyMonitorWhileLogIsDisabled() {
        log.thresholdMicros(-1);
        assertThat(log.isSlow(Duration.ofDays(1).toNanos())).isFalse();
        log.spikeMillis(100);
        assertThat(log.isSlow(100_000_000)).isTrue();

        log.add(request("keys", "*"), RequestTimes.of(150_000_000));

        assertThat(log.length()).isZero();
        assertThat(log.latencies().series())
                .extractingByKey("command")
                .extracting(LatencyMonitor.Series::worstMillis)
                .isEqualTo(150L);
    }

    @Test
    void limitsEntryCountAndTotalSize() {
        log.maxLength(3);
        for (int i = 0; i < 5; i++) {
            add("get", "key-" + i);
        }
        assertThat(log.latest(10)).extracting(SlowLog.Entry::id).containsExactly(4L, 3L, 2L);
        log.maxLength(1);
        assertThat(log.length()).isEqualTo(1);

        log.maxLength(Long.MAX_VALUE);
        String[] long32 = Collections.nCopies(32, "x".repeat(128)).toArray(String[]::new);
        for (int i = 0; i < 5000; i++) {
            add(long32);
        }
        assertThat(log.length()).isBetween(1000, 2000);
        log.clear();
        assertThat(log.latest(10)).isEmpty();
    }

    @Test
    void summaryKeepsARareSlowCommandForAnHour() {
        log.add(request("keys", "*"), RequestTimes.of(3_000_000_000L));
        long at = log.latest(1).getFirst().unixMillis();
        for (int i = 0; i < 1000; i++) {
            add("get", "a");
        }

        assertThat(log.latest(1000))
                .hasSize(128)
                .allMatch(entry -> entry.request().command().equals("get"));
        log.clear();
        List<SlowLog.Entry> slowest = log.summary().slowest(at + 3_600_000);
        assertThat(slowest).hasSize(SlowSummary.MAX_SLOWEST);
        assertThat(slowest.getFirst().request().command()).isEqualTo("keys");
        assertThat(log.summary().totals(at + 3_600_000))
                .containsExactly(
                        new SlowSummary.Total("keys", 1, 3_000_000, 3_000_000),
                        new SlowSummary.Total("get", 1000, 7000, 7));
        assertThat(log.summary().slowest(at + 3_900_000)).doesNotContain(slowest.getFirst());
    }
}
