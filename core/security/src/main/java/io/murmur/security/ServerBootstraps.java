package io.murmur.security;

import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Configures server sockets with common TCP options and optional TLS. */
public final class ServerBootstraps {

    private ServerBootstraps() {}

    /**
     * Returns a server bootstrap that is ready to bind. Its backlog is the system's maximum.
     *
     * @param loops the event loops that serve the connections
     * @param waterMarks the write buffer limits of each connection
     * @param deadPeerSeconds the time without TCP acknowledgements after which a connection is closed, at least 5
     * @param security supplies the TLS handler, or null if security is disabled
     * @param protocol adds the protocol's handlers to each connection's pipeline
     */
    public static ServerBootstrap bootstrap(
            EventLoopGroup acceptor,
            EventLoopGroup loops,
            WriteBufferWaterMark waterMarks,
            int deadPeerSeconds,
            @Nullable Security security,
            Security.Port port,
            Consumer<Channel> protocol) {
        return new ServerBootstrap()
                .group(acceptor, loops)
                .channel(Transport.serverChannel())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, waterMarks)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        Transport.enableDeadPeerDetection(channel, deadPeerSeconds);
                        if (security != null) {
                            channel.pipeline().addLast(security.newTlsDetector(port));
                        }
                        protocol.accept(channel);
                    }
                });
    }
}
