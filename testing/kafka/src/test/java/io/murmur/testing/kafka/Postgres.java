package io.murmur.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs a temporary PostgreSQL server, using the binaries that {@code pg_config} points to. */
final class Postgres implements AutoCloseable {

    static final int PORT = 7632;
    static final String URL = "jdbc:postgresql://127.0.0.1:" + PORT + "/postgres?user=postgres";
    /** PostgreSQL does not run as root, so it is then started as {@code nobody}. */
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    private final Path folder = Files.createTempDirectory("postgres");
    private final String binDirectory = new String(
                    new ProcessBuilder("pg_config", "--bindir")
                            .start()
                            .getInputStream()
                            .readAllBytes(),
                    StandardCharsets.UTF_8)
            .strip();
    private boolean isRunning;

    Postgres() throws IOException {
        if (IS_ROOT) {
            Files.setOwner(
                    folder,
                    folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        run("initdb", "--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-locale");
        start();
    }

    private void run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(IS_ROOT ? List.of("setpriv", "--reuid=nobody") : List.of());
        command.addAll(List.of(binDirectory + "/" + program, "-D", folder.toString()));
        command.addAll(List.of(arguments));
        assertThat(ChildProcesses.start("postgres", command).onExit().join().exitValue())
                .as("%s: %s", command, Files.readString(ChildProcesses.log("postgres")))
                .isZero();
    }

    void start() throws IOException {
        run("pg_ctl", "start", "-o", "-c wal_level=logical -h 127.0.0.1 -k '' -p " + PORT);
        isRunning = true;
    }

    /** Stops the server immediately, as in a crash. */
    void stop() throws IOException {
        isRunning = false;
        run("pg_ctl", "stop", "--mode=immediate");
    }

    void execute(String sql) throws SQLException {
        try (Connection database = DriverManager.getConnection(URL);
                Statement statement = database.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Runs a query and returns a map from its first column to its second. */
    Map<String, String> rows(String sql) throws SQLException {
        Map<String, String> rows = new HashMap<>();
        try (Connection database = DriverManager.getConnection(URL);
                ResultSet found = database.createStatement().executeQuery(sql)) {
            while (found.next()) {
                rows.put(found.getString(1), found.getString(2));
            }
        }
        return rows;
    }

    @Override
    public void close() throws IOException {
        if (isRunning) {
            stop();
        }
        MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
}
