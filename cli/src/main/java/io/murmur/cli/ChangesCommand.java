package io.murmur.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.cli.common.Subcommand;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.model.TypedValue;
import io.murmur.node.inspect.ChangeEventJson;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur changes}: prints a cache's change feed until interrupted. */
@Command(
        name = "changes",
        description = {
            "Print a cache's changes as JSON lines until Ctrl-C.",
            "Each line has the latest state of a written, deleted or expired entry.",
            "",
            "With --group, the first run starts with a snapshot of all entries, and later runs resume"
                    + " from the committed position. Delivery is at least once, even if nodes fail."
        },
        footer = {"", "Example: ./murmur changes sessions --group audit"})
final class ChangesCommand extends Subcommand {

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(paramLabel = "CACHE", arity = "0..1", description = "the cache (default: ${DEFAULT-VALUE})")
    private String cache = "default";

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "consumer group; the cluster stores its position and divides the keys among its members")
    private @Nullable String group;

    @Option(names = "--most", paramLabel = "NUMBER", description = "exit after at least NUMBER changes")
    private long limit = Long.MAX_VALUE;

    @Option(names = "--forget", description = "delete the consumer group and exit")
    private boolean deletesGroup;

    private volatile boolean isStopping;

    @Override
    public Integer call() throws IOException {
        CountDownLatch hasEnded = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(hasEnded)));
        try (MurmurClient client = connection.client(POLL_TIMEOUT)) {
            Cache<byte[], TypedValue> source = client.cache(cache, Codec.bytes(), BulkEntryWriter.RAW);
            return deletesGroup ? deleteGroup(source) : follow(source);
        } finally {
            hasEnded.countDown();
        }
    }

    /**
     * Waits in the shutdown hook for the feed to close, so that another consumer of the group can take over
     * immediately.
     */
    private void stop(CountDownLatch hasEnded) {
        isStopping = true;
        if (!Uninterruptibles.awaitUninterruptibly(hasEnded, SHUTDOWN_TIMEOUT)) {
            err().println("murmur changes: no response from the cluster; the group will rebalance after a delay");
        }
    }

    private int deleteGroup(Cache<byte[], TypedValue> source) throws IOException {
        if (group == null) {
            throw new ParameterException(command(), "--forget needs --group NAME");
        }
        try {
            source.changes(group).deleteGroup();
            return 0;
        } catch (IllegalStateException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private int follow(Cache<byte[], TypedValue> source) {
        PrintWriter out = out();
        try (ChangeFeed<byte[], TypedValue> changes = group == null ? source.changes() : source.changes(group)) {
            for (long printed = 0; printed < limit && !isStopping; ) {
                List<ChangeEvent<byte[], TypedValue>> batch = next(changes);
                batch.forEach(change -> out.println(line(change)));
                printed += batch.size();
                // The process that reads standard output may have exited.
                if (out.checkError()) {
                    return 1;
                }
            }
            changes.commit();
            return 0;
        }
    }

    /** Polls the feed. Returns an empty list after a transient failure, so that the caller retries. */
    private List<ChangeEvent<byte[], TypedValue>> next(ChangeFeed<byte[], TypedValue> changes) {
        try {
            return changes.poll(POLL_TIMEOUT);
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            err().println("murmur changes: retrying after a transient error: " + e.getMessage());
            return List.of();
        }
    }

    private static String line(ChangeEvent<byte[], TypedValue> change) {
        return switch (change) {
            case ChangeEvent.Put<byte[], TypedValue> put ->
                ChangeEventJson.put(put.key(), put.value(), put.version().writtenAt(), put.expiresAt());
            case ChangeEvent.Delete<byte[], TypedValue> removed -> ChangeEventJson.removed(removed.key());
            case ChangeEvent.CollectionChange<byte[], TypedValue> ignored ->
                throw new IllegalStateException("a raw feed reports collections as values");
            case ChangeEvent.Unreadable<byte[], TypedValue> unreadable ->
                ChangeEventJson.unreadable(
                        unreadable.key().getBytes(StandardCharsets.UTF_8),
                        String.valueOf(unreadable.cause().getMessage()));
            case ChangeEvent.SnapshotStart<byte[], TypedValue> start -> ChangeEventJson.startedOver(start.reason());
        };
    }
}
