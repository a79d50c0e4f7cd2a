package io.murmur.cli.shell;

import com.google.common.io.Closeables;
import io.murmur.migration.redis.Sockets;
import io.murmur.protocol.WireCredentials;
import io.murmur.transport.TlsFailure;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** A blocking RESP connection to one node, without pipelining. Not thread-safe, except for {@link #close}. */
final class ShellConnection implements Closeable {

    /**
     * Connection settings.
     *
     * @param tls the TLS context, or null for plaintext
     * @param user the credentials, or null for the default user
     * @param protocol the requested RESP version, 2 or 3; falls back to 2 if unsupported
     */
    record Settings(@Nullable SSLContext tls, WireCredentials.@Nullable Password user, int protocol) {}

    private static final int CONNECT_MILLIS = 2_000;

    /** Timeout for the TLS handshake and login. It is long because password hashing is slow. */
    private static final int HANDSHAKE_TIMEOUT_MILLIS = 10_000;

    private final Socket socket;
    private final Settings settings;
    private final PushbackInputStream in;
    private final OutputStream out;
    private final ServerReplyReader reader;

    private ShellConnection(Socket socket, Settings settings) throws IOException {
        this.socket = socket;
        this.settings = settings;
        this.in = new PushbackInputStream(new BufferedInputStream(socket.getInputStream(), 64 << 10));
        this.out = new BufferedOutputStream(socket.getOutputStream(), 64 << 10);
        this.reader = new ServerReplyReader(in);
    }

    /**
     * Connects and authenticates.
     *
     * @throws IOException with a user-facing message if the connection, the certificate check or authentication fails
     */
    static ShellConnection open(Address address, Settings settings) throws IOException {
        Socket socket = null;
        try {
            socket = Sockets.connect(address.host(), address.port(), CONNECT_MILLIS);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(HANDSHAKE_TIMEOUT_MILLIS);
            Socket transport = settings.tls() == null ? socket : secured(socket, settings.tls(), address);
            ShellConnection connection = new ShellConnection(transport, settings);
            connection.handshake();
            transport.setSoTimeout(0);
            return connection;
        } catch (IOException e) {
            Closeables.close(socket, true);
            throw new IOException(reason(e), e);
        }
    }

    private static SSLSocket secured(Socket socket, SSLContext tls, Address address) throws IOException {
        SSLSocket secured =
                (SSLSocket) tls.getSocketFactory().createSocket(socket, address.host(), address.port(), true);
        SSLParameters parameters = secured.getSSLParameters();
        // Enable host name verification.
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        return secured;
    }

    private static String reason(IOException e) {
        TlsFailure tls = TlsFailure.of(e);
        if (tls != null) {
            return tls.reason();
        }
        return switch (e) {
            case UnknownHostException ignored -> "unknown host";
            case SocketTimeoutException ignored -> "connection timed out";
            case ConnectException ignored -> "connection refused";
            default -> e.getMessage() == null ? e.toString() : e.getMessage();
        };
    }

    private void handshake() throws IOException {
        WireCredentials.Password user = settings.user();
        List<byte[]> auth = user == null
                ? List.of()
                : List.of(ShellWords.bytes("AUTH"), ShellWords.bytes(user.user()), ShellWords.bytes(user.password()));
        if (settings.protocol() > 2) {
            List<byte[]> hello =
                    new ArrayList<>(List.of(ShellWords.bytes("HELLO"), ShellWords.bytes("" + settings.protocol())));
            hello.addAll(auth);
            // Fall back to RESP2 if HELLO is unsupported. A server that requires authentication reports that on each
            // later command.
            if (!(call(hello) instanceof ServerReply.ErrorReply failed)) {
                return;
            }
            if (user != null && !failed.code().equals("ERR") && !failed.code().equals("NOPROTO")) {
                throw new IOException(failed.text());
            }
        }
        if (user != null && call(auth) instanceof ServerReply.ErrorReply failed) {
            throw new IOException(failed.text());
        }
    }

    /** Sends a command and blocks, without a timeout, until the reply arrives or {@link #close} is called. */
    ServerReply call(List<byte[]> words) throws IOException {
        out.write(header('*', words.size()));
        for (byte[] word : words) {
            out.write(header('$', word.length));
            out.write(word);
            out.write('\r');
            out.write('\n');
        }
        out.flush();
        // Skip push messages: the shell never subscribes to any.
        ServerReply reply = reader.read();
        while (reply instanceof ServerReply.Push) {
            reply = reader.read();
        }
        return reply;
    }

    private static byte[] header(char type, int size) {
        return (type + Integer.toString(size) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns whether the server has closed the connection. Blocks for 1 ms if it is still open. */
    boolean isClosed() {
        try {
            socket.setSoTimeout(1);
            try {
                int next = in.read();
                if (next < 0) {
                    return true;
                }
                in.unread(next);
            } catch (SocketTimeoutException e) {
                // The connection is open and idle.
            }
            socket.setSoTimeout(0);
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    /** Closes the socket. Thread-safe. */
    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is closed regardless.
        }
    }
}
