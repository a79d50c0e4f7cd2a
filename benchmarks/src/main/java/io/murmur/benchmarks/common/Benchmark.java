package io.murmur.benchmarks.common;

import com.google.common.base.VerifyException;
import com.google.common.io.Closer;
import io.murmur.cli.common.Subcommand;
import io.murmur.fixtures.Processes;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;

/** Runs a benchmark of local nodes: measures, stops the servers, and saves the result under the command's name. */
public abstract class Benchmark extends Subcommand {

    private final Closer resources = Closer.create();

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** Checks the options, and returns a {@link #newPage}. */
    protected abstract Results prepare() throws IOException;

    /**
     * Adds the measurements to the page, and returns whether they meet the benchmark's target.
     *
     * @throws VerifyException if a server has returned wrong data
     */
    protected abstract boolean run(Results page) throws Exception;

    @Override
    public final Integer call() throws Exception {
        Results page = prepare();
        try (resources) {
            boolean isMet = run(page);
            page.write(results.folder(), command().getCommandName());
            return isMet ? 0 : 1;
        } catch (VerifyException e) {
            err().println("murmur bench: " + e.getMessage());
            return 1;
        }
    }

    protected final ClusterOptions cluster() {
        return cluster;
    }

    protected final Path resultsFolder() {
        return results.folder();
    }

    /** Starts a result page, whose heading has the notes and describes the cluster. */
    protected final Results newPage(String title, String... notes) {
        String setup = Stream.concat(Stream.of(notes), Stream.of(cluster.description()))
                .collect(Collectors.joining("; "));
        return new Results(out(), title, String.join(" ", arguments()), setup);
    }

    /** Closes a resource when the benchmark ends, before the resources that were registered earlier. */
    protected final void closeAtEnd(Closeable resource) {
        resources.register(resource);
    }

    /** Rejects invalid options with the given message. */
    protected static void require(boolean isValid, String message) throws IOException {
        if (!isValid) {
            throw new IOException(message);
        }
    }

    /** Returns the name and version of a server such as {@code valkey-server}. */
    protected static String versionOf(String program) throws IOException {
        return Processes.run(program, "--version").strip().replaceAll(" sha=.*", "");
    }
}
