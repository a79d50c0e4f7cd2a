package io.murmur.cli.admin;

import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchiver;
import io.murmur.cli.backup.StoreUnavailableException;
import io.murmur.cli.backup.TakenOverException;
import io.murmur.client.MurmurClient;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
    private static final Duration RESUME_DELAY = Duration.ofSeconds(2);
    private static final Duration CACHE_REFRESH_INTERVAL = Duration.ofSeconds(30);

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    private List<String> caches = List.of();
    private boolean hasStarted;

    @Override
    public Integer call() throws IOException, InterruptedException {
        BackupRepository backups = folder.open();
        backups.claim(node().cluster().cluster(), node().ring());
        try (MurmurClient client = node().client()) {
            caches = caches();
            while (true) {
                try (ChangeArchiver archiver = new ChangeArchiver(client, this::warn)) {
                    follow(archiver, backups);
                } catch (StoreUnavailableException e) {
                    if (!hasStarted || !e.isOutage()) {
                        throw e;
                    }
                    warn("will resume from the last saved segment: " + e.getMessage());
                    Thread.sleep(RESUME_DELAY);
                }
            }
        } catch (TakenOverException e) {
            warn(String.valueOf(e.getMessage()));
            return TAKEN_OVER_EXIT_CODE;
        }
    }

    /** Ends only with an exception. */
    private void follow(ChangeArchiver archiver, BackupRepository backups) throws IOException, InterruptedException {
        while (true) {
            for (String cache : caches) {
                if (archiver.follow(backups.changes(cache))) {
                    out().println("following cache '" + cache + "'");
                }
            }
            hasStarted = true;
            Instant until = Instant.now().plus(CACHE_REFRESH_INTERVAL);
            while (Instant.now().isBefore(until)) {
                Thread.sleep(archiver.step() ? Duration.ZERO : IDLE_DELAY);
            }
            try {
                caches = caches();
            } catch (IOException e) {
                warn("cannot check for new caches, will retry: " + e.getMessage());
            }
        }
    }

    private List<String> caches() throws IOException, InterruptedException {
        return CacheStatus.names(node().caches().caches());
    }

    private void warn(String message) {
        err().println("murmur backup follow: " + message);
    }
}
