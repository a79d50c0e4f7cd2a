package io.murmur.migration.psync;

import static io.murmur.migration.redis.RedisConnection.command;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.migration.data.CheckedBlocks;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.RedisLogin;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * The replica's side of one connection in Redis' replication protocol (PSYNC2). All methods block. Only {@link #close}
 * is thread-safe.
 */
final class ReplicationLink implements AutoCloseable {
    private static final int END_MARK_BYTES = 40;
    private static final int POLL_MILLIS = 100;

    /** The prefixes of transient errors. Services word a refusal in many ways, so any other error counts as one. */
    private static final Set<String> BUSY =
            Set.of("-LOADING", "-BUSY", "-NOMASTERLINK", "-MASTERDOWN", "-TRYAGAIN", "-CLUSTERDOWN", "-ERR BGSAVE");

    private final HostAndPort master;
    private final Socket socket;
    private final InputStream in;

    /**
     * The master's reply to {@code PSYNC}.
     *
     * @param offset the number of bytes in the master's history before the first command that it will send
     * @param hasSnapshot whether the master cannot continue from the requested offset, and sends a snapshot first
     */
    record Start(String replicationId, long offset, boolean hasSnapshot) {}

    ReplicationLink(HostAndPort master, Socket socket) throws IOException {
        this.master = master;
        this.socket = socket;
        this.in = new BufferedInputStream(socket.getInputStream());
    }

    /**
     * Logs in, and asks for the commands after an offset.
     *
     * @param replicationId the history to which the offset belongs, or null to ask for a snapshot
     * @throws MigrationException if the server rejects the credentials or forbids replication
     */
    Start start(RedisLogin login, @Nullable String replicationId, long offset) throws IOException {
        logIn(login);
        return request(replicationId, offset);
    }

    /** Authenticates, and announces this replica's capabilities. */
    void logIn(RedisLogin login) throws IOException {
        String password = login.password();
        if (password != null) {
            String result = call("AUTH", Objects.requireNonNullElse(login.user(), "default"), password);
            if (result.startsWith("-WRONGPASS")) {
                throw login.rejectedBy(master, result.substring(1));
            }
            requireSuccess(result);
        }
        // An error that any command would get, such as that of too many clients, is no refusal to replicate.
        String pong = call("PING");
        if (!pong.startsWith("-NOPERM")) {
            requireSuccess(pong);
        }
        checked(call("REPLCONF", "capa", "eof", "capa", "psync2"));
        // Valkey cannot send field expiries to an older replica. Redis rejects this option, which does no harm.
        call("REPLCONF", "version", "9.1.0");
    }

    /** Sends {@code PSYNC}, after {@link #logIn}. */
    Start request(@Nullable String replicationId, long offset) throws IOException {
        String[] reply = checked(
                        replicationId == null ? call("PSYNC", "?", -1) : call("PSYNC", replicationId, offset + 1))
                .split(" ", -1);
        if (reply[0].equals("+FULLRESYNC") && reply.length == 3) {
            return new Start(reply[1], Long.parseLong(reply[2]), true);
        }
        if (reply[0].equals("+CONTINUE") && reply.length == 2) {
            return new Start(reply[1], offset, false);
        }
        throw new IOException(master + " sent an unexpected reply to PSYNC: " + String.join(" ", reply));
    }

    private String call(Object... arguments) throws IOException {
        send(arguments);
        return readLine();
    }

    private String checked(String reply) throws IOException {
        if (reply.startsWith("-") && BUSY.stream().noneMatch(reply::startsWith)) {
            throw new PsyncForbiddenException(master + " does not allow replication: " + reply.substring(1)
                    + ". Permit PSYNC and REPLCONF, or add --scan");
        }
        requireSuccess(reply);
        return reply;
    }

    private void requireSuccess(String reply) throws IOException {
        if (reply.startsWith("-")) {
            throw new IOException(master + " refused to replicate: " + reply.substring(1));
        }
    }

    private void send(Object... arguments) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(("*" + arguments.length + "\r\n").getBytes(ISO_8859_1));
        for (byte[] argument : command(arguments)) {
            request.writeBytes(("$" + argument.length + "\r\n").getBytes(ISO_8859_1));
            request.writeBytes(argument);
            request.writeBytes("\r\n".getBytes(ISO_8859_1));
        }
        request.writeTo(socket.getOutputStream());
    }

    /** Reads a line, skipping the empty ones that the master sends while it prepares a snapshot. */
    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n' || line.isEmpty(); next = in.read()) {
            if (next < 0) {
                throw closed();
            }
            if (next != '\r' && next != '\n') {
                line.append((char) next);
            }
        }
        return line.toString();
    }

    /**
     * Writes the snapshot to a file of {@link CheckedBlocks}.
     *
     * @param onProgress receives the number of bytes so far
     */
    void download(Path path, LongConsumer onProgress) throws IOException {
        String header = readLine();
        if (!header.matches("\\$(\\d{1,18}|EOF:.{40})")) {
            throw new IOException(master + " sent no snapshot, but: " + header);
        }
        // A snapshot of unknown length ends with a mark. The master then sends nothing until it is acknowledged.
        byte[] mark = header.startsWith("$EOF:") ? header.substring(5).getBytes(ISO_8859_1) : null;
        long length = mark == null ? Long.parseLong(header.substring(1)) : Long.MAX_VALUE;
        byte[] buffer = new byte[1 << 16];
        try (OutputStream file = Files.newOutputStream(path)) {
            CheckedBlocks.Output blocks = new CheckedBlocks.Output(file, 0);
            int held = 0;
            long received = 0;
            boolean isComplete = false;
            while (!isComplete) {
                int count = in.read(buffer, held, (int) Math.min(buffer.length - held, length - received));
                if (count < 0) {
                    throw closed();
                }
                received += count;
                onProgress.accept(received);
                int end = held + count;
                held = mark == null ? 0 : Math.min(end, END_MARK_BYTES);
                isComplete = mark == null
                        ? received == length
                        : Arrays.equals(buffer, end - held, end, mark, 0, END_MARK_BYTES);
                try {
                    blocks.write(buffer, 0, end - held);
                    if (isComplete) {
                        blocks.finish();
                    }
                } catch (IOException e) {
                    // A retry would make the master fork again, and fail in the same way.
                    throw new MigrationException("cannot write " + path + ": " + e.getMessage()
                            + ". Free disk space, or pass another --state folder");
                }
                System.arraycopy(buffer, end - held, buffer, 0, held);
            }
        }
    }

    /** Reads the next bytes of the command stream, and returns their number, or 0 if none arrive within 100 ms. */
    int read(byte[] buffer) throws IOException {
        socket.setSoTimeout(POLL_MILLIS);
        try {
            int count = in.read(buffer);
            if (count < 0) {
                throw closed();
            }
            return count;
        } catch (SocketTimeoutException e) {
            return 0;
        }
    }

    /** Reports the applied offset. The master disconnects a replica that does not do so for a minute. */
    void acknowledge(long offset) throws IOException {
        send("REPLCONF", "ACK", offset);
    }

    private EOFException closed() {
        return new EOFException(master + " closed the replication link");
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is released anyway.
        }
    }
}
