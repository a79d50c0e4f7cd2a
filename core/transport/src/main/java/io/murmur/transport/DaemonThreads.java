package io.murmur.transport;

/** Creates daemon threads in the client's modules, which run on Java 17 and so cannot use {@code Thread.Builder}. */
public final class DaemonThreads {

    private DaemonThreads() {}

    public static Thread unstarted(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}
