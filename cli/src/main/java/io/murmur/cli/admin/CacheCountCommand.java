package io.murmur.cli.admin;

import com.google.common.base.Stopwatch;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur cache count}: counts a cache's keys exactly, in ranges of partitions. */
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

    /** The ranges grow after a request that takes less than this, and shrink after any other. */
    private static final Duration QUICK_REQUEST = Duration.ofMillis(500);

    private static final int GROWTH_FACTOR = 4;

    @Parameters(paramLabel = "NAME", description = "the cache")
    private String name = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        int partitions = node().ring().partitions();
        ProgressBar progress = new ProgressBar(err());
        long keys = 0;
        // A quick request may have found kept counts, which the next partitions lack.
        int maxWidth = Math.ceilDiv(partitions, LINES_OF_PROGRESS);
        int width = 1;
        for (int first = 0; first < partitions; ) {
            int end = Math.min(partitions, first + width);
            Stopwatch time = Stopwatch.createStarted();
            keys += node().get(AdminHttpClient.cachePath(name) + "/counts/" + first + "-" + (end - 1))
                    .path("keys")
                    .asLong();
            if (progress.isTerminal()
                    || end * LINES_OF_PROGRESS / partitions > first * LINES_OF_PROGRESS / partitions) {
                progress.show(end, partitions, ", " + keys + " keys");
            }
            boolean wasQuick = time.elapsed().compareTo(QUICK_REQUEST) < 0;
            width = Math.clamp(wasQuick ? width * GROWTH_FACTOR : width / GROWTH_FACTOR, 1, maxWidth);
            first = end;
        }
        progress.erase();
        err().flush();
        out().println(keys);
        return 0;
    }
}
