package io.murmur.docker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs commands on the host, as the user who runs the tests. */
final class Shell {

    private Shell() {}

    /** A command's exit code, and its combined standard output and error. */
    record Outcome(int exitCode, String output) {

        /** Returns the output, or fails the test if the exit code is not 0. */
        String orFail() {
            if (exitCode != 0) {
                throw new AssertionError("exit code " + exitCode + ": " + output);
            }
            return output;
        }
    }

    /** Runs a command until it exits, and kills it on timeout. */
    static Outcome run(Path folder, Duration timeout, List<String> command) {
        try {
            Process process = new ProcessBuilder(command)
                    .directory(folder.toFile())
                    .redirectErrorStream(true)
                    .start();
            process.getOutputStream().close();
            process.onExit()
                    .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .exceptionally(late -> {
                        process.destroyForcibly();
                        return process;
                    });
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Outcome(process.waitFor(), output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Runs a command that must succeed within 30 s, and returns its output. */
    static String run(List<String> command) {
        return run(Path.of("."), Duration.ofSeconds(30), command).orFail();
    }
}
