package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;

import com.google.common.base.Verify;
import com.google.common.io.MoreFiles;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The rows of the {@code murmur} command, beside {@code valkey-cli}. A call is one process. The server holds only a
 * {@link Dump}, with one key for every four elements of a collection.
 */
final class CommandLineRows {

    /** A key of each dump that holds a string. */
    private static final String KEY = "key:1";

    static final List<Row> ROWS = List.of(
            row("cli-import", "`import` of an RDB file; Valkey: `--pipe` of `RESTORE`s", CommandLineRows::importKeys),
            row("cli-export", "`export` to an RDB file; Valkey: `--rdb`", CommandLineRows::export),
            row("cli-backup", "`backup create` in a new folder; Valkey: `SAVE`", CommandLineRows::backUp),
            row("cli-restore", "`backup restore`", CommandLineRows::restore),
            row("cli-count", "`cache count`; Valkey: `DBSIZE`", CommandLineRows::count),
            row("cli-shell", "`shell -c 'KEYS *'`", CommandLineRows::shell),
            Row.unsized("cli-get", "`get`", (clients, data) -> new CommandLineRows(clients, data).get()),
            Row.unsized("cli-put", "`put`", (clients, data) -> new CommandLineRows(clients, data).put()),
            Row.unsized(
                    "cli-status",
                    "`status`; Valkey: `INFO`",
                    (clients, data) -> new CommandLineRows(clients, data).status()));

    private interface Factory {
        Load create(CommandLineRows rows) throws Exception;
    }

    private final Clients clients;
    private final Endpoints server;
    private final RedisPool redis;
    private final Data data;
    private final long keys;
    private final Dump dump;

    /** Imports the dump of the size, unless another row has done so. */
    private CommandLineRows(Clients clients, Data data) throws Exception {
        this.clients = clients;
        this.server = clients.endpoints();
        this.redis = clients.redis();
        this.data = data;
        this.keys = keysOfDump(data);
        this.dump = clients.shared(
                Dump.class, data.size(), () -> Dump.create(server.redisProgram(), newFolder(), keysOfDump(data)));
        clients.once(data.name("imported"), () -> {
            redis.call("FLUSHALL");
            runImport();
        });
    }

    private static int keysOfDump(Data data) {
        return Math.ceilDiv(data.size().elements(), 4);
    }

    private static Row row(String name, String title, Factory factory) {
        return Row.of(name, title, (clients, data) -> factory.create(new CommandLineRows(clients, data)));
    }

    /** Returns a load that runs a command once in each turn. */
    private static Load once(Load.Step command) {
        return _ -> Turn.onThreads(1, _ -> command.run()).run(Duration.ZERO);
    }

    private Load importKeys() {
        return refilling(this::runImport);
    }

    private Load refilling(Load.Step command) {
        return once(command)
                .preparedBy(() -> redis.call("FLUSHALL"))
                .checkedBy(() -> is(keys).accept(redis.call("DBSIZE")));
    }

    private String runImport() throws IOException {
        return clients.isMurmur()
                ? admin("import", dump.rdb().toString())
                : Processes.run(
                        valkeyCli("--pipe").redirectInput(dump.commands().toFile()));
    }

    private Load export() throws IOException {
        Path folder = newFolder();
        Path file = folder.resolve("dump.rdb");
        if (!clients.isMurmur()) {
            redis.call("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        }
        return once(() -> run(() -> admin("export", file.toString()), "--rdb", file.toString()))
                .preparedBy(() -> Files.deleteIfExists(file))
                .checkedBy(() -> is(keys).accept(Dump.countKeys(server.redisProgram(), folder)));
    }

    private Load backUp() {
        return once(() -> {
                    Path folder = newFolder();
                    String output = run(() -> admin("backup", "create", folder.toString()), "SAVE");
                    Verify.verify(
                            output.equals("OK") || !MoreFiles.listFiles(folder).isEmpty(), "no backup: %s", output);
                })
                .preparedBy(() -> Await.until("the background save of an export has ended", this::canSave));
    }

    private boolean canSave() {
        try {
            return clients.isMurmur()
                    || String.valueOf(redis.call("INFO", "persistence")).contains("rdb_bgsave_in_progress:0");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Load restore() throws IOException {
        clients.requireMurmur();
        String folder = newFolder().toString();
        admin("backup", "create", folder);
        return refilling(() -> admin("backup", "restore", folder));
    }

    private Load count() {
        return once(() -> is(String.valueOf(keys))
                .accept(run(() -> admin("cache", "count", "default"), "DBSIZE")
                        .lines()
                        .toList()
                        .getLast()));
    }

    private Load shell() {
        String port = server.redisPorts().getFirst().toString();
        return once(() -> {
            String output = run(() -> murmur("shell", "--port", port, "-c", "KEYS *"), "KEYS", "*");
            is(keys).accept(output.lines()
                    .filter(line -> line.startsWith("key:"))
                    .count());
        });
    }

    private Load get() {
        String node = server.seeds().getFirst();
        AtomicReference<Object> value = new AtomicReference<>("");
        return once(() -> is(run(() -> murmur("get", KEY, "--node", node), "GET", KEY))
                        .accept(Objects.requireNonNull(value.get())))
                .preparedBy(() -> value.set(redis.call("GET", KEY)));
    }

    private Load put() {
        String node = server.seeds().getFirst();
        Ledger<List<Object>> ledger = new Ledger<>();
        return once(() -> {
                    String value = data.name("value") + "/" + ledger.stamp() + " written";
                    run(() -> murmur("put", KEY, value, "--node", node), "SET", KEY, value);
                    ledger.wrote(List.of("GET", KEY));
                })
                .checkedBy(() -> ledger.verify(redis::callAll));
    }

    private Load status() {
        String expected = clients.isMurmur() ? "alive" : "role:master";
        return once(() -> Verify.verify(run(() -> admin("status"), "INFO").contains(expected), "not %s", expected));
    }

    /** Runs Murmur's command or the arguments of {@code valkey-cli}, and returns the output. */
    private String run(Callable<String> murmur, String... valkey) throws Exception {
        return (clients.isMurmur() ? murmur.call() : Processes.run(valkeyCli(valkey))).strip();
    }

    private String murmur(String... arguments) throws IOException {
        return clients.launcher().run(List.of(arguments));
    }

    private String admin(String... arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("--http", server.http()));
        return clients.launcher().run(line);
    }

    private ProcessBuilder valkeyCli(String... arguments) {
        String program = server.redisProgram().replaceFirst("server$", "cli");
        List<String> line = new ArrayList<>(
                List.of(program, "-e", "-p", server.redisPorts().getFirst().toString()));
        line.addAll(List.of(arguments));
        return new ProcessBuilder(line);
    }

    private Path newFolder() throws IOException {
        return Files.createTempDirectory(Files.createDirectories(Path.of(server.folder())), "files");
    }
}
