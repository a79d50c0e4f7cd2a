package io.murmur.benchmarks.common;

import java.io.IOException;
import java.util.List;

/** Identifies the measured version of Murmur. */
public final class Revision {

    private Revision() {}

    /** Returns the checked-out commit, marked if the working tree has changes. */
    public static String current() {
        String home = System.getProperty("murmur.home", ".");
        try {
            String described = RedisProcesses.output(
                            List.of("git", "-C", home, "describe", "--always", "--dirty", "--tags"))
                    .strip();
            return described.isEmpty() || described.startsWith("fatal") ? "not under git" : "commit " + described;
        } catch (IOException e) {
            return "git is not installed";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "unknown";
        }
    }
}
