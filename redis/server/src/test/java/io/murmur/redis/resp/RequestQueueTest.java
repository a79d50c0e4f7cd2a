package io.murmur.redis.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RequestQueueTest {

    private final List<String> prefetched = new ArrayList<>();
    private final RequestQueue queue = new RequestQueue(
            new RequestDecoder(new RequestDecoder.Bounds(10, 1 << 20, 1 << 20), bytes -> true),
            keys -> prefetched.add(String.join(
                    " ", keys.stream().map(key -> new String(key, ISO_8859_1)).toList())));

    private static ByteBuf lines(String... lines) {
        return Unpooled.copiedBuffer(String.join("\n", lines) + "\n", ISO_8859_1);
    }

    private String next(ByteBuf in) throws ProtocolException {
        CommandRequest request = Objects.requireNonNull(queue.next(in));
        List<String> arguments = new ArrayList<>();
        for (int index = 0; index < request.size(); index++) {
            arguments.add(request.text(index));
        }
        return String.join(" ", arguments);
    }

    @Test
    void prefetchesKeysOfConsecutiveGets() throws ProtocolException {
        ByteBuf in = lines("get a", "GET b", "get c");

        assertThat(next(in)).isEqualTo("get a");
        assertThat(prefetched).containsExactly("a b c");
        assertThat(next(in)).isEqualTo("GET b");
        assertThat(next(in)).isEqualTo("get c");
        assertThat(queue.next(in)).isNull();
        assertThat(prefetched).hasSize(1);
    }

    @Test
    void prefetchesKeysOfSmallWrites() throws ProtocolException {
        assertThat(next(lines("set a 1 ex 5", "incr b", "hset c f v"))).isEqualTo("set a 1 ex 5");
        assertThat(prefetched).containsExactly("a b c");
    }

    @Test
    void doesNotPrefetchSingleGet() throws ProtocolException {
        ByteBuf in = lines("get a", "del b");

        assertThat(next(in)).isEqualTo("get a");
        assertThat(next(in)).isEqualTo("del b");
        assertThat(prefetched).isEmpty();
    }

    @Test
    void lookAheadStopsAfterOtherCommand() throws ProtocolException {
        for (String other : List.of(
                "auth a b",
                "mget a b",
                "get",
                "hset h a b c d e f",
                "get " + "k".repeat(1025),
                "set b " + "v".repeat(1025))) {
            prefetched.clear();
            ByteBuf in = lines("get a", "get b", other, "get d");

            assertThat(next(in)).isEqualTo("get a");
            // The other command could change how the remaining input is decoded.
            assertThat(in.toString(ISO_8859_1)).isEqualTo("get d\n");
            assertThat(next(in)).isEqualTo("get b");
            assertThat(next(in)).isEqualTo(other);
            assertThat(next(in)).isEqualTo("get d");
            assertThat(prefetched).containsExactly("a b");
        }
    }

    @Test
    void limitsLookAhead() throws ProtocolException {
        ByteBuf in =
                lines(Collections.nCopies(RequestQueue.MAX_KEYS + 2, "get a").toArray(new String[0]));

        for (int read = 0; read < RequestQueue.MAX_KEYS; read++) {
            assertThat(next(in)).isEqualTo("get a");
            assertThat(in.toString(ISO_8859_1)).isEqualTo("get a\nget a\n");
        }
        assertThat(next(in)).isEqualTo("get a");
        assertThat(prefetched)
                .containsExactly("a ".repeat(RequestQueue.MAX_KEYS).strip(), "a a");
    }

    @Test
    void reportsProtocolErrorAfterEarlierRequests() throws ProtocolException {
        ByteBuf in = lines("get a", "get b", "*1\r\n!\r");

        assertThat(next(in)).isEqualTo("get a");
        assertThat(queue.hasQueued()).isTrue();
        assertThat(next(in)).isEqualTo("get b");
        assertThat(queue.hasQueued()).isTrue();
        assertThatThrownBy(() -> queue.next(in)).isInstanceOf(ProtocolException.class);
        assertThat(prefetched).containsExactly("a b");
    }

    @Test
    void partialRequestWaitsForMoreInput() throws ProtocolException {
        ByteBuf in = lines("get a", "get b", "*2\r\n$3\r\nget\r\n$3\r\nab\r");
        in.writerIndex(in.writerIndex() - 2);

        assertThat(next(in)).isEqualTo("get a");
        assertThat(next(in)).isEqualTo("get b");
        assertThat(queue.hasQueued()).isFalse();
        assertThat(queue.next(in)).isNull();
        assertThat(next(Unpooled.copiedBuffer("c\r\n", ISO_8859_1))).isEqualTo("get abc");
    }

    @Test
    void clearDiscardsQueuedRequests() throws ProtocolException {
        ByteBuf in = lines("get a", "get b", "*1\r\n!\r");
        next(in);

        queue.clear();

        assertThat(queue.hasQueued()).isFalse();
        assertThat(queue.next(null)).isNull();
    }
}
