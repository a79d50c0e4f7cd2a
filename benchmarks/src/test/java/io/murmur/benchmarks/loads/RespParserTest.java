package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RespParserTest {

    @Test
    void parsesRepliesThatArriveOneByteAtATime() throws IOException {
        String input = "*3\r\n*0\r\n*2\r\n$4\r\na\r\nb\r\n:-7\r\n$-1\r\n+OK\r\n>2\r\n+message\r\n%1\r\n+key\r\n_\r\n";
        RespParser parser = new RespParser();
        ByteBuffer in = ByteBuffer.allocate(16);
        List<Object> replies = new ArrayList<>();

        for (byte next : input.getBytes(ISO_8859_1)) {
            Optional.ofNullable(parser.next(in.put(next).flip())).ifPresent(replies::add);
            in.compact();
        }

        assertThat(replies)
                .containsExactly(
                        List.of(List.of(), List.of("a\r\nb", -7L), Replies.NIL),
                        "OK",
                        new RespParser.Push(List.of("message", List.of("key", Replies.NIL))));
    }
}
