package io.murmur.testing.redis.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;

/** A connection that sends commands in batches. */
final class Pipeline implements AutoCloseable {

    private static final int TIMEOUT_MILLIS = 60_000;

    private final Socket socket;
    private final InputStream in;
    private final StringBuilder unsent = new StringBuilder();

    Pipeline(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new BufferedInputStream(socket.getInputStream());
    }

    void add(List<String> command) {
        unsent.append('*').append(command.size()).append("\r\n");
        command.forEach(word -> unsent.append('$')
                .append(word.length())
                .append("\r\n")
                .append(word)
                .append("\r\n"));
    }

    void flush() throws IOException {
        socket.getOutputStream().write(unsent.toString().getBytes(ISO_8859_1));
        unsent.setLength(0);
    }

    Resp read() throws IOException {
        return Resp.read(in);
    }

    /** Sends one command, which must succeed, and returns its reply. */
    Resp call(String... command) throws IOException {
        add(List.of(command));
        flush();
        Resp reply = read();
        if (reply.isError()) {
            throw new IOException(List.of(command) + " failed: " + reply);
        }
        return reply;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
