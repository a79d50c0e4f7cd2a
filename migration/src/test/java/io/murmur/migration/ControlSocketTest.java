package io.murmur.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ControlSocketTest {
    @TempDir
    private Path folder = Path.of(".");

    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    void passesOutputAndExitCodeOn(int nameLength) throws Exception {
        Path state = Files.createDirectory(folder.resolve("s".repeat(nameLength)));
        Files.createFile(state.resolve("control"));
        List<String> lines = new ArrayList<>();
        try (ControlSocket control = new ControlSocket(state, (request, out) -> {
            out.accept(request + "\nexit 0");
            return 7;
        })) {
            assertThat(ControlSocket.request(state, "verify", lines::add)).isEqualTo(7);
            control.awaitRequest(false);
        }
        assertThat(lines).containsExactly("verify", "exit 0");
        assertThatThrownBy(() -> ControlSocket.request(state, "verify", lines::add))
                .hasMessageStartingWith("no migration is running");
    }

    @Test
    void runsOneRequestAndInterruptsItWhenItsClientLeaves() throws Exception {
        Semaphore started = new Semaphore(0);
        CountDownLatch interrupted = new CountDownLatch(1);
        List<String> lines = new ArrayList<>();
        try (ControlSocket control = new ControlSocket(folder, (request, out) -> {
            started.release();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                interrupted.countDown();
            }
            return 0;
        })) {
            try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(folder.resolve("control")))) {
                client.write(UTF_8.encode("cut-over\n"));
                started.acquire();

                assertThat(ControlSocket.request(folder, "verify", lines::add)).isEqualTo(1);
                assertThat(lines.getFirst()).startsWith("another request is running");
            }
            interrupted.await();
            control.awaitRequest(false);
        }
    }
}
