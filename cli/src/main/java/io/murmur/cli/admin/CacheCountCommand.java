package io.murmur.cli.admin;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache count}: counts a cache's keys exactly, one partition after another. */
@Command(
        name = "count",
        description = {
            "Count the keys of a cache exactly, as DBSIZE does.",
            "",
            "Prints the progress to standard error, and the number to standard output."
        },
        footer = {"", "Example: ./murmur cache count sessions"})
final class CacheCountCommand extends AdminCommand {

    private static final int LINES_OF_PROGRESS = 16;

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        int partitions = node().ring().partitions();
        ProgressBar progress = new ProgressBar(err());
        long keys = 0;
        for (int done = 1; done <= partitions; done++) {
            keys += node().get(AdminHttpClient.cachePath(name) + "/counts/" + (done - 1))
                    .path("keys")
                    .asLong();
            if (progress.isTerminal() || done * LINES_OF_PROGRESS % partitions == 0) {
                progress.show(done, partitions, ", " + keys + " keys");
            }
        }
        progress.erase();
        err().flush();
        out().println(keys);
        return 0;
    }
}
