package io.murmur.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.testsupport.EmbeddedMurmur;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.h2.tools.Server;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Shares the cache with a second process, which has its own hash codes and finally dies while it holds locks. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TwoJvmsTest {

    private static final String DONE = "command done";
    private static final int HALTED = 9;

    @Test
    void eachJvmSeesTheCommitsOfTheOther() throws Exception {
        Server database = Server.createTcpServer("-tcpPort", "0").start();
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start();
                TownApplication local = new TownApplication(murmur.address(), "jdbc:h2:mem:shared")) {
            Process other = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            OtherJvm.class.getName(),
                            murmur.address(),
                            "jdbc:h2:tcp://127.0.0.1:" + database.getPort() + "/mem:shared")
                    .redirectErrorStream(true)
                    .start();
            try {
                awaitDone(other);
                exchangeCommits(local, other);
                commitBetweenGetAndPut(local, other);
                dieAfterCommit(local, other);
            } finally {
                other.destroyForcibly().waitFor();
            }
        } finally {
            database.stop();
        }
    }

    private static void exchangeCommits(TownApplication local, Process other) {
        for (CachedData data : CachedData.values()) {
            local.reset();
            local.assertCaches(data, "old");
            run(other, "read", data);
            run(other, "write", data);
            data.assertNewIn(local);
        }
        local.reset();
        run(other, "read", CachedData.ENUM_IN_ID);
        assertThat(local.factory().getCache().containsEntity(TownApplication.Market.class, TownApplication.MARKET))
                .isTrue();
    }

    private static void commitBetweenGetAndPut(TownApplication local, Process other) {
        local.reset();
        local.beforeNext("put", () -> run(other, "write", CachedData.ENTITY));
        assertThat(local.read(CachedData.ENTITY)).isEqualTo("old");
        local.assertCaches(CachedData.ENTITY, "new");
    }

    private static void dieAfterCommit(TownApplication local, Process other) throws InterruptedException {
        local.reset();
        local.assertCaches(CachedData.ENTITY, "old");
        run(other, "die", CachedData.ENTITY);
        assertThat(other.waitFor()).isEqualTo(HALTED);
        assertThat(local.assertReads(CachedData.ENTITY, "new")).isFalse();
        local.passLockTimeout();
        local.assertCaches(CachedData.ENTITY, "new");
    }

    private static void run(Process other, String command, CachedData data) {
        new PrintStream(other.getOutputStream(), true, StandardCharsets.UTF_8).println(command + " " + data);
        awaitDone(other);
    }

    private static void awaitDone(Process other) {
        List<String> output = new ArrayList<>();
        boolean isDone = other.inputReader().lines().peek(output::add).anyMatch(DONE::equals);
        assertThat(isDone).as("output of the other JVM: %s", output).isTrue();
    }

    /** Runs one command for each line of its standard input. */
    static final class OtherJvm {
        public static void main(String[] arguments) {
            try (TownApplication application = new TownApplication(arguments[0], arguments[1])) {
                System.out.println(DONE);
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .lines()
                        .forEach(line -> {
                            String[] words = line.split(" ");
                            execute(application, words[0], CachedData.valueOf(words[1]));
                            System.out.println(DONE);
                        });
            }
        }

        private static void execute(TownApplication application, String command, CachedData data) {
            switch (command) {
                case "read" -> application.assertCaches(data, "old");
                case "write" -> application.write(data);
                case "die" ->
                    application.factory().inTransaction(session -> {
                        data.write(session);
                        TownApplication.afterCommit(session, () -> {
                            System.out.println(DONE);
                            Runtime.getRuntime().halt(HALTED);
                        });
                    });
                default -> throw new IllegalArgumentException(command);
            }
        }
    }
}
