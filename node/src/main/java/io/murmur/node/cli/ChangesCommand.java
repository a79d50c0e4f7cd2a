package io.murmur.node.cli;

import io.murmur.client.Cache;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.EntryChange;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.http.pages.ChangeJson;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Command that prints each change to a cache, until it is ended. */
@Command(
        name = "changes",
        mixinStandardHelpOptions = true,
        description = {
            "Print each change to a cache as a line of JSON, until it is ended with Ctrl-C: the last state of each entry that was put, was deleted or has expired.",
            "",
            "With --group all entries that there are come first, and the next time it goes on where it was. None is missed, whichever nodes die; after a failure some may be told again."
        },
        footer = {"", "Example: ./murmur changes sessions --group audit"})
final class ChangesCommand implements Callable<Integer> {

    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private static final Duration LONGEST_END = Duration.ofSeconds(5);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(
            paramLabel = "CACHE",
            arity = "0..1",
            defaultValue = "default",
            description = "the cache (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "whose position the cluster keeps; those who name the same one share the keys")
    private @Nullable String group;

    @Option(
            names = "--most",
            paramLabel = "NUMBER",
            defaultValue = "" + Long.MAX_VALUE,
            description = "end after so many changes, at least")
    private long most;

    @Option(names = "--forget", description = "have the cluster forget the group, and print no changes")
    private boolean forgets;

    private volatile boolean isEnding;

    @Override
    public Integer call() throws IOException {
        CountDownLatch hasEnded = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> end(hasEnded)));
        try (MurmurClient client = connection.client(LOOK_AGAIN)) {
            Cache<byte[], byte[]> all = client.cache(cache, Codec.bytes(), Codec.stored());
            return forgets ? forget(all) : follow(all);
        } finally {
            hasEnded.countDown();
        }
    }

    /** So that with Ctrl-C another one of the group may go on at once. */
    private void end(CountDownLatch hasEnded) {
        isEnding = true;
        try {
            if (!hasEnded.await(LONGEST_END.toSeconds(), TimeUnit.SECONDS)) {
                spec.commandLine()
                        .getErr()
                        .println("murmur changes: the cluster does not answer; the group goes on later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private int forget(Cache<byte[], byte[]> all) throws IOException {
        if (group == null) {
            throw new ParameterException(spec.commandLine(), "--forget needs --group NAME");
        }
        try {
            all.changes(group).forgetGroup();
            return 0;
        } catch (IllegalStateException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private int follow(Cache<byte[], byte[]> all) {
        PrintWriter out = spec.commandLine().getOut();
        try (ChangeFeed<byte[], byte[]> changes = group == null ? all.changes() : all.changes(group)) {
            for (long told = 0; told < most && !isEnding; ) {
                List<EntryChange<byte[], byte[]>> some = next(changes);
                some.forEach(change -> out.println(line(change)));
                told += some.size();
                // Whoever reads the lines may have ended.
                if (out.checkError()) {
                    return 1;
                }
            }
            changes.acknowledge();
            return 0;
        }
    }

    /** A cluster that cannot be asked is waited for. */
    private List<EntryChange<byte[], byte[]>> next(ChangeFeed<byte[], byte[]> changes) {
        try {
            return changes.next(LOOK_AGAIN);
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            spec.commandLine().getErr().println("murmur changes: goes on when this is over: " + e.getMessage());
            return List.of();
        }
    }

    private static String line(EntryChange<byte[], byte[]> change) {
        return switch (change) {
            case EntryChange.Put<byte[], byte[]> put ->
                ChangeJson.put(put.key(), put.value(), put.version().writtenAt(), put.expiresAt());
            case EntryChange.Removed<byte[], byte[]> removed -> ChangeJson.removed(removed.key());
            case EntryChange.Unreadable<byte[], byte[]> odd ->
                ChangeJson.unreadable(
                        odd.key().getBytes(StandardCharsets.UTF_8),
                        String.valueOf(odd.why().getMessage()));
            case EntryChange.StartedOver<byte[], byte[]> start -> ChangeJson.startedOver(start.reason());
        };
    }
}
