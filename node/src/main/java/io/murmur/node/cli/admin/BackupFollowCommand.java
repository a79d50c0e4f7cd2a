package io.murmur.node.cli.admin;

import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.ChangeArchiver;
import io.murmur.node.backup.TakenOverException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Command that saves the changes between backups, until it is ended. */
@Command(
        name = "follow",
        mixinStandardHelpOptions = true,
        description = {
            "Save the changes to all caches beside the backups, every 2 s, until it is ended with Ctrl-C; then restore --to reaches any moment.",
            "",
            "The first time all entries come first. The next time it goes on where it was. Run only one for a folder or bucket.",
            "",
            "Exit code 1: it failed, and may be started again; 4: another one has taken the bucket over, so do not start it again."
        },
        footer = {"", "Example: ./murmur backup follow /backups/shop"})
final class BackupFollowCommand implements Callable<Integer> {

    private static final int TAKEN_OVER = 4;
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final Duration LOOK_FOR_CACHES = Duration.ofSeconds(30);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private BackupFolderParameter folder = new BackupFolderParameter();

    @Mixin
    private NodeHttp node = new NodeHttp();

    private final Map<String, ChangeArchiver> followed = new TreeMap<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        BackupFolder backups = folder.open();
        try (MurmurClient client = node.client()) {
            List<String> caches = caches();
            while (true) {
                follow(client, backups, caches);
                Instant until = Instant.now().plus(LOOK_FOR_CACHES);
                while (Instant.now().isBefore(until)) {
                    Thread.sleep(step() ? Duration.ZERO : PAUSE);
                }
                try {
                    caches = caches();
                } catch (IOException e) {
                    warn("new caches are not followed yet: " + e.getMessage());
                }
            }
        } catch (TakenOverException e) {
            warn(String.valueOf(e.getMessage()));
            return TAKEN_OVER;
        } finally {
            for (ChangeArchiver archiver : followed.values()) {
                archiver.close();
            }
        }
    }

    private List<String> caches() throws IOException, InterruptedException {
        return node.caches().path("caches").findValuesAsText("name");
    }

    private void follow(MurmurClient client, BackupFolder backups, List<String> caches) throws IOException {
        for (String cache : caches) {
            if (!followed.containsKey(cache)) {
                followed.put(cache, new ChangeArchiver(client, backups.changes(cache)));
                spec.commandLine().getOut().println("following cache '" + cache + "'");
            }
        }
    }

    /** Takes one step for each cache, and returns whether more may follow at once. */
    private boolean step() throws IOException {
        boolean hasMore = false;
        for (Map.Entry<String, ChangeArchiver> one : Map.copyOf(followed).entrySet()) {
            try {
                hasMore |= one.getValue().step();
            } catch (MurmurException.BadRequest dropped) {
                warn("cache '" + one.getKey() + "' is followed no more: " + dropped.getMessage());
                followed.remove(one.getKey());
                one.getValue().close();
            } catch (MurmurException e) {
                if (!e.isTransient()) {
                    throw e;
                }
                warn("goes on when this is over: " + e.getMessage());
            }
        }
        return hasMore;
    }

    private void warn(String what) {
        spec.commandLine().getErr().println("murmur backup follow: " + what);
    }
}
