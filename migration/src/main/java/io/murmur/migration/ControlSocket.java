package io.murmur.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The Unix domain socket in the folder of a running command, such as a migration, through which another process sends
 * it requests, one at a time. The client sends one line. The server replies with lines of output, and finally
 * with the exit code. A request is interrupted if its client disconnects.
 */
public final class ControlSocket implements AutoCloseable {
    private static final String FILE = "control";
    private static final String OUTPUT = "> ";
    private static final String EXIT_CODE = "exit ";

    /** A socket's path is limited to 103 bytes on macOS, and 107 on Linux. */
    private static final int MAX_PATH_BYTES = 100;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** A successful cut-over still sets the size limit, for which it may wait for frozen nodes. */
    private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(2);

    /** Runs a request, and returns its exit code. */
    public interface Handler {
        int handle(String request, Consumer<String> out);
    }

    private interface AddressUser {
        void use(UnixDomainSocketAddress address) throws IOException;
    }

    private final Path folder;
    private final Handler handler;
    private final ServerSocketChannel server;
    private final AtomicReference<@Nullable Thread> worker = new AtomicReference<>();

    /** Starts listening. The caller must have locked the folder. */
    public ControlSocket(Path folder, Handler handler) throws IOException {
        this.folder = folder;
        this.handler = handler;
        Files.deleteIfExists(folder.resolve(FILE));
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        withAddress(folder, channel::bind);
        this.server = channel;
        start("control-socket", this::accept);
    }

    /** Reaches a folder whose path is too long for a socket through a temporary symbolic link. */
    private static void withAddress(Path folder, AddressUser user) throws IOException {
        if (folder.resolve(FILE).toString().getBytes(UTF_8).length <= MAX_PATH_BYTES) {
            user.use(UnixDomainSocketAddress.of(folder.resolve(FILE)));
            return;
        }
        Path link = Files.createTempDirectory("murmur").resolve("s");
        try {
            user.use(UnixDomainSocketAddress.of(
                    Files.createSymbolicLink(link, folder.toAbsolutePath()).resolve(FILE)));
        } finally {
            Files.deleteIfExists(link);
            Files.delete(Objects.requireNonNull(link.getParent()));
        }
    }

    private static void start(String name, Runnable task) {
        Thread.ofPlatform().name(name).daemon().start(task);
    }

    private void accept() {
        try {
            while (true) {
                SocketChannel client = server.accept();
                start("control-client", () -> serve(client));
            }
        } catch (IOException e) {
            // The socket was closed.
        }
    }

    /** Starts a client's request on another thread, and waits for the client to disconnect. */
    private void serve(SocketChannel client) {
        try (client) {
            BufferedReader in = reader(client);
            PrintWriter out = writer(client);
            String request = in.readLine();
            if (request == null) {
                return;
            }
            Thread thread = Thread.ofPlatform().name("control-request").daemon().unstarted(() -> work(request, out));
            if (!worker.compareAndSet(null, thread)) {
                out.println(OUTPUT + "another request is running; try again when it has ended");
                out.println(EXIT_CODE + 1);
                return;
            }
            thread.start();
            try {
                in.transferTo(Writer.nullWriter());
            } finally {
                thread.interrupt();
            }
        } catch (IOException e) {
            // The client has gone.
        }
    }

    private void work(String request, PrintWriter out) {
        int exitCode = 1;
        try {
            exitCode = handler.handle(request, text -> text.lines().forEach(line -> send(out, OUTPUT + line)));
        } finally {
            synchronized (this) {
                worker.set(null);
                send(out, EXIT_CODE + exitCode);
            }
        }
    }

    /** Hides a pending interrupt from the channel, which would close itself. */
    private static void send(PrintWriter out, String line) {
        boolean isInterrupted = Thread.interrupted();
        out.println(line);
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static BufferedReader reader(SocketChannel channel) {
        return new BufferedReader(new InputStreamReader(Channels.newInputStream(channel), UTF_8));
    }

    private static PrintWriter writer(SocketChannel channel) {
        return new PrintWriter(Channels.newOutputStream(channel), true, UTF_8);
    }

    /** Sends a request to the migration in a state folder, passes its output on, and returns its exit code. */
    static int request(Path folder, String request, Consumer<String> out) throws IOException {
        return request(
                folder,
                request,
                out,
                "no migration is running in " + folder
                        + "; start it with 'murmur migrate start URL', and use the same --state and user",
                "the migration ended without a result; do not switch clients. If the writes of Redis stay blocked, run"
                        + " CLIENT UNPAUSE on each master and replica. Then start the migration again");
    }

    /**
     * Sends a request to the command that runs in a folder, passes its output on, and returns its exit code.
     *
     * @throws IOException with the message {@code ifAbsent} if no command listens there, or {@code ifEnded} if the
     *     command exits before it has replied
     */
    public static int request(Path folder, String request, Consumer<String> out, String ifAbsent, String ifEnded)
            throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            try {
                withAddress(folder, channel::connect);
            } catch (IOException e) {
                throw new IOException(ifAbsent + " (" + e.getMessage() + ")", e);
            }
            writer(channel).println(request);
            BufferedReader in = reader(channel);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.startsWith(EXIT_CODE)) {
                    return Integer.parseInt(line.substring(EXIT_CODE.length()));
                }
                out.accept(line.substring(OUTPUT.length()));
            }
            throw new IOException(ifEnded);
        }
    }

    /** Waits for the running request to end, and interrupts it first if {@code interrupts} is set. */
    void awaitRequest(boolean interrupts) {
        Thread thread;
        synchronized (this) {
            thread = worker.get();
        }
        if (thread != null) {
            if (interrupts) {
                thread.interrupt();
            }
            Uninterruptibles.joinUninterruptibly(thread, interrupts ? CLOSE_TIMEOUT : FINISH_TIMEOUT);
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        awaitRequest(true);
        Files.deleteIfExists(folder.resolve(FILE));
    }
}
