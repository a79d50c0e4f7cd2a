package io.murmur.node.net;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ServerTest {

    @Test
    void unknownHostErrorNamesItsSetting() {
        // A malformed IPv6 literal fails to resolve without a DNS query.
        Map.of("port", "host", "resp.port", "host", "http.port", "http.host")
                .forEach((portKey, hostKey) -> assertThatThrownBy(
                                () -> Server.bind(new ServerBootstrap(), "[", 0, portKey))
                        .hasMessageEndingWith("correct '" + hostKey + "'"));
    }
}
