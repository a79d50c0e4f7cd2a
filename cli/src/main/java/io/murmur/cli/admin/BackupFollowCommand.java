package io.murmur.cli.admin;

import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchiver;
import io.murmur.cli.backup.TakenOverException;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur backup follow}: continuously archives changes for point-in-time restore. */
@Command(
        name = "follow",
        description = {
            "Archive the changes of all caches every 2 s until Ctrl-C, for point-in-time recovery"
                    + " with restore --to.",
            "",
            "The first run starts with a snapshot of all entries; later runs resume from the saved"
                    + " position. Run only one process per directory or bucket.",
            "",
            "Exit codes: 1 failed, safe to restart; 4 another process took over the bucket, do not" + " restart."
        },
        footer = {"", "Example: ./murmur backup follow /backups/shop"})
final class BackupFollowCommand extends AdminCommand {

    private static final int TAKEN_OVER_EXIT_CODE = 4;
    private static final Duration IDLE_DELAY = Duration.ofMillis(100);
    private static final Duration CACHE_REFRESH_INTERVAL = Duration.ofSeconds(30);

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    private final Map<String, ChangeArchiver> archivers = new TreeMap<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        BackupRepository backups = folder.open();
        backups.claim(node().cluster().cluster(), node().ring());
        try (MurmurClient client = node().client()) {
            List<String> caches = caches();
            while (true) {
                follow(client, backups, caches);
                Instant until = Instant.now().plus(CACHE_REFRESH_INTERVAL);
                while (Instant.now().isBefore(until)) {
                    Thread.sleep(step() ? Duration.ZERO : IDLE_DELAY);
                }
                try {
                    caches = caches();
                } catch (IOException e) {
                    warn("cannot check for new caches, will retry: " + e.getMessage());
                }
            }
        } catch (TakenOverException e) {
            warn(String.valueOf(e.getMessage()));
            return TAKEN_OVER_EXIT_CODE;
        } finally {
            for (ChangeArchiver archiver : archivers.values()) {
                archiver.close();
            }
        }
    }

    private List<String> caches() throws IOException, InterruptedException {
        return CacheStatus.names(node().caches().caches());
    }

    private void follow(MurmurClient client, BackupRepository backups, List<String> caches) throws IOException {
        for (String cache : caches) {
            if (!archivers.containsKey(cache)) {
                archivers.put(cache, new ChangeArchiver(client, backups.changes(cache), this::warn));
                out().println("following cache '" + cache + "'");
            }
        }
    }

    /** Runs one step of each cache's archiver. Returns true if more changes may be available immediately. */
    private boolean step() throws IOException {
        boolean hasMore = false;
        for (Map.Entry<String, ChangeArchiver> entry : Map.copyOf(archivers).entrySet()) {
            try {
                hasMore |= entry.getValue().step();
            } catch (InvalidRequestException dropped) {
                warn("cache '" + entry.getKey() + "' is no longer archived: " + dropped.getMessage());
                archivers.remove(entry.getKey());
                entry.getValue().close();
            } catch (MurmurException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                warn("retrying after a transient error: " + e.getMessage());
            }
        }
        return hasMore;
    }

    private void warn(String message) {
        err().println("murmur backup follow: " + message);
    }
}
