package io.murmur.benchmarks;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BareNodeTest {

    private static final String GET = "*2\r\n$3\r\nGET\r\n$16\r\nkey:000000000042\r\n";
    private static final String SET = "*3\r\n$3\r\nSET\r\n$16\r\nkey:000000000042\r\n$3\r\nabc\r\n";

    @Test
    void threeNodesAnswerEachCallOfAPipeline(@TempDir Path folder) throws IOException {
        try (BareNode one = new BareNode(folder.resolve("one"), 3, List.of());
                BareNode other = new BareNode(folder.resolve("other"), 3, List.of());
                BareNode node = new BareNode(folder.resolve("node"), 3, List.of(one.port(), other.port()));
                Socket writer = call(node, SET.repeat(200));
                Socket reader = call(node, GET.repeat(200))) {
            assertAnswer(writer, "+OK\r\n".repeat(200));
            assertAnswer(reader, "$3\r\nxxx\r\n".repeat(200));
        }
    }

    @Test
    void aWriteWaitsForAPeerWhileALaterReadIsAnswered(@TempDir Path folder) throws IOException {
        try (ServerSocket first = new ServerSocket(0);
                ServerSocket second = new ServerSocket(0);
                BareNode node =
                        new BareNode(folder.resolve("node"), 3, List.of(first.getLocalPort(), second.getLocalPort()));
                Socket one = first.accept();
                Socket other = second.accept();
                Socket writer = call(node, SET)) {
            byte[] write = nextBatch(one);
            assertThat(write).hasSize(1 + SET.length()).isEqualTo(nextBatch(other));

            try (Socket reader = call(node, GET)) {
                one.getOutputStream().write(nextBatch(one)[0]);
                assertAnswer(reader, "$3\r\nxxx\r\n");
            }
            assertThat(writer.getInputStream().available()).isZero();

            other.getOutputStream().write(write[0]);
            assertAnswer(writer, "+OK\r\n");
        }
    }

    private static Socket call(BareNode node, String commands) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(commands.getBytes(US_ASCII));
        return socket;
    }

    private static byte[] nextBatch(Socket peer) throws IOException {
        DataInputStream in = new DataInputStream(peer.getInputStream());
        return in.readNBytes(in.readInt());
    }

    private static void assertAnswer(Socket client, String answer) throws IOException {
        assertThat(client.getInputStream().readNBytes(answer.length()))
                .asString(US_ASCII)
                .isEqualTo(answer);
    }
}
