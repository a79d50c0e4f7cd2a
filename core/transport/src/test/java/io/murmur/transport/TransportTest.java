package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class TransportTest {

    /**
     * With TCP_USER_TIMEOUT, the kernel would close the connection to a paused reader that still acknowledges probes.
     */
    @Test
    void doesNotTreatPausedReaderAsDead() throws IOException {
        EventLoopGroup loops = Transport.loops(1, "test");
        try (ServerSocket reader = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Channel writer = new Bootstrap()
                    .group(loops)
                    .channel(Transport.channel())
                    .handler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            Transport.enableDeadPeerDetection(channel);
                        }
                    })
                    .connect(reader.getLocalSocketAddress())
                    .syncUninterruptibly()
                    .channel();
            assumeTrue(writer instanceof EpollSocketChannel, "epoll is missing here");

            assertThat(((EpollSocketChannel) writer).config().getTcpUserTimeout())
                    .isZero();
            assertThat(Transport.isUnresponsive(writer)).isFalse();
            writer.close().syncUninterruptibly();
        } finally {
            loops.shutdownGracefully().syncUninterruptibly();
        }
    }
}
