package io.murmur.node.cli.admin;

import io.murmur.client.CacheOptions;
import io.murmur.client.MurmurClient;
import io.murmur.model.Database;
import io.murmur.node.backup.EntryWriter;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.RdbFile;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.value.DumpedValue;
import io.murmur.redis.value.ExpiringValue;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Command that writes what a Redis or a Valkey has saved to a cluster. */
@Command(
        name = "import",
        mixinStandardHelpOptions = true,
        description = {
            "Write the keys of a dump file of Redis or Valkey to a cache, with their times to live.",
            "",
            "Strings, hashes, sets, sorted sets and lists are read. How many streams, arrays, values of modules and libraries of functions were"
                    + " left out is told."
        },
        footer = {"", "Example: ./murmur import /var/lib/redis/dump.rdb --cache sessions"})
public final class ImportCommand implements Callable<Integer> {

    /** No string of Redis is longer. */
    private static final int MOST_BYTES = 512 << 20;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "the dump file, as BGSAVE writes it")
    private Path file = Path.of(".");

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            defaultValue = "default",
            description = "the cache to write to (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Option(
            names = "--database",
            paramLabel = "NUMBER",
            description =
                    "import only this database of the file, directly into --cache (default: databases 0 to 15, each into the same database of --cache)")
    private @Nullable Long database;

    @Mixin
    private NodeHttp node = new NodeHttp();

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        Map<Long, Long> others = new TreeMap<>();
        Set<String> databases = new TreeSet<>();
        long written;
        Map<String, Long> left;
        @Nullable String refusals;
        node.cache(cache);
        check();
        try (InputStream in = open();
                MurmurClient client = node.client()) {
            EntryWriter writer = new EntryWriter(client);
            RdbFile dump = new RdbFile(in, MOST_BYTES);
            dump.each(
                    (from, key, value, expiresAtMillis) -> {
                        String target = target(from);
                        if (target == null) {
                            others.merge(from, 1L, Long::sum);
                            return;
                        }
                        if (!target.equals(cache) && databases.add(target)) {
                            create(client, target);
                        }
                        try {
                            ExpiringValue stored = ExpiringValue.of(DumpedValue.fromRedis(value), expiresAtMillis);
                            writer.write(target, key, stored.bytes(), stored.expiresAtMillis());
                        } catch (CommandRefusal e) {
                            writer.refuse(key, String.valueOf(e.getMessage()));
                        }
                    },
                    (from, key, why) -> {
                        if (target(from) != null) {
                            writer.refuse(key, why);
                        } else {
                            others.merge(from, 1L, Long::sum);
                        }
                    });
            written = writer.finish();
            left = dump.left();
            refusals = writer.refusals();
        }
        out.println(written + " keys were written to cache '" + cache + "'"
                + (databases.isEmpty() ? "" : " and its databases " + String.join(", ", databases)));
        left.forEach((what, count) -> out.println(count + " " + what + " were left out"));
        others.forEach((number, count) -> out.println(
                count + " keys of database " + number + " were left out: --database " + number + " writes them"));
        out.flush();
        if (refusals != null) {
            throw new IOException(refusals);
        }
        return 0;
    }

    /** Returns the cache for a database of the file, or null if that database is left out. */
    private @Nullable String target(long index) {
        if (database != null) {
            return index == database ? cache : null;
        }
        return index >= 0 && index < Database.COUNT ? new Database(cache, (int) index).cache() : null;
    }

    private static void create(MurmurClient client, String name) throws IOException, InterruptedException {
        try {
            client.createCacheIfAbsent(name, CacheOptions.DEFAULT).get();
        } catch (ExecutionException e) {
            throw new IOException(
                    "cache '" + name + "' could not be created: "
                            + Objects.requireNonNull(e.getCause()).getMessage(),
                    e);
        }
    }

    private InputStream open() throws IOException {
        return new BufferedInputStream(Files.newInputStream(file), 1 << 20);
    }

    /** Reads the whole file before anything is written: damage shows only by the checksum at its end. A pipe can be read only once, and is not checked. */
    private void check() throws IOException, InterruptedException {
        if (!Files.isReadable(file) || Files.isDirectory(file)) {
            throw new IOException("there is no file " + file + " that this user may read");
        }
        if (Files.isRegularFile(file)) {
            try (InputStream in = open()) {
                new RdbFile(in, MOST_BYTES).each((from, key, value, expiresAtMillis) -> {}, (from, key, why) -> {});
            } catch (DumpException e) {
                throw new IOException(
                        "nothing was written: " + file + " is damaged or cannot be read here: " + e.getMessage(), e);
            }
        }
    }
}
