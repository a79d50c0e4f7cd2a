package io.murmur.benchmarks.peers.server;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Lifecycle helpers for the server processes of other caches. Call both methods, in order, from the main method. */
public final class PeerServer {

    private static final int LOOK_EVERY_MILLIS = 50;

    private PeerServer() {}

    /** Keeps the JVM alive until standard input is closed, so that it exits even if its parent is killed. */
    public static void endWithStandardInput() {
        // Not a daemon: some servers have only daemon threads, and would exit when main returns.
        new Thread(
                        () -> {
                            try {
                                while (System.in.read() >= 0) {
                                    // Discards the input.
                                }
                            } catch (IOException e) {
                                System.err.println("cannot read standard input, exiting: " + e);
                            }
                            // Skips shutdown hooks: the data is disposable, and hooks could delay the exit.
                            Runtime.getRuntime().halt(0);
                        },
                        "standard-input")
                .start();
    }

    /** Prints {@code started}, so that the next server can start, and {@code ready} once the cluster has formed. */
    public static void tellProgress(BooleanSupplier isClusterComplete) throws InterruptedException {
        System.out.println("started");
        while (!isClusterComplete.getAsBoolean()) {
            TimeUnit.MILLISECONDS.sleep(LOOK_EVERY_MILLIS);
        }
        System.out.println("ready");
    }
}
