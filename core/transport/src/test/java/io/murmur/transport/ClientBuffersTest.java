package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.AdaptiveByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClientBuffersTest {

    private long nowNanos;
    private final List<String> log = new ArrayList<>();
    private final ClientBuffers buffers = new ClientBuffers(1_000_000, () -> nowNanos, log::add);

    private static class StalledSocket extends ChannelOutboundHandlerAdapter {
        @Override
        public void flush(ChannelHandlerContext context) {}
    }

    private EmbeddedChannel stalledWith(int bytes) {
        EmbeddedChannel channel = new EmbeddedChannel();
        buffers.register(channel, () -> 0);
        channel.pipeline().addFirst(new StalledSocket());
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[bytes]));
        return channel;
    }

    @Test
    void evictsAStalledClientBeforeOneWithALargerNewReply() {
        EmbeddedChannel small = stalledWith(1_000);
        EmbeddedChannel stalled = stalledWith(300_000);
        nowNanos += 1_000_000;
        EmbeddedChannel fresh = stalledWith(800_000);

        assertThat(List.of(small, stalled, fresh))
                .filteredOn(EmbeddedChannel::isOpen)
                .containsExactly(small, fresh);
        assertThat(buffers.evictions()).isOne();
        assertThat(log).singleElement().asString().contains("slow client", "976.6 KiB");
    }

    @Test
    void evictsOnlyTheClientThatExceedsTheLimitAlone() {
        EmbeddedChannel small = stalledWith(1_000);
        nowNanos += 1_000_000;

        EmbeddedChannel huge = stalledWith(2_000_000);

        assertThat(List.of(small, huge)).filteredOn(EmbeddedChannel::isOpen).containsExactly(small);
    }

    @Test
    void releasesMemoryWhenTheClientReadsOrDisconnects() {
        EmbeddedChannel reading = stalledWith(300_000);
        stalledWith(300_000).close();
        assertThat(buffers.usedBytes()).isBetween(300_000L, 301_000L);

        reading.unsafe().flush();

        assertThat(buffers.usedBytes()).isZero();
    }

    @Test
    void countsLargeMessageOnceForAllSubscribers() {
        byte[] message = new byte[600_000];
        List<EmbeddedChannel> subscribers = List.of(stalledWith(1), stalledWith(1), stalledWith(1), stalledWith(1));
        subscribers.forEach(channel -> channel.writeAndFlush(new LargeArrayWrite(message, 0, message.length)));
        assertThat(subscribers).allMatch(EmbeddedChannel::isOpen);

        subscribers.get(0).unsafe().flush();
        subscribers.get(1).close();
        assertThat(buffers.usedBytes()).isBetween(600_000L, 602_000L);

        nowNanos += 1_000_000;
        stalledWith(500_000);
        assertThat(subscribers).filteredOn(EmbeddedChannel::isOpen).containsExactly(subscribers.get(0));
        assertThat(buffers.usedBytes()).isBetween(500_000L, 501_000L);
    }

    @Test
    void limitsASingleReplyBeforeItIsFlushed() {
        EmbeddedChannel channel = stalledWith(1);
        for (int part = 0; part < 30; part++) {
            channel.write(Unpooled.wrappedBuffer(new byte[50_000]));
        }

        assertThat(channel.isOpen()).isFalse();
        assertThat(buffers.usedBytes()).isZero();
    }

    /** Each disconnected subscriber leaves gaps between the buffers of the others, which later messages must fill. */
    @Test
    void allocatedMemoryStaysNearTheLimitWhileSubscribersAreDisconnected() {
        ClientBuffers limit = new ClientBuffers(32 << 20, () -> nowNanos++, log::add);
        Set<ByteBufAllocatorMetricProvider> pools = new HashSet<>();
        ByteBufAllocator allocator = new AdaptiveByteBufAllocator();
        List<EmbeddedChannel> subscribers = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            EmbeddedChannel channel = new EmbeddedChannel();
            channel.config().setAllocator(allocator);
            limit.register(channel, () -> 0);
            channel.pipeline().addFirst(new StalledSocket() {
                @Override
                public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                    pools.add((ByteBufAllocatorMetricProvider) ((ByteBuf) message).alloc());
                    context.write(message, promise);
                }
            });
            subscribers.add(channel);
        }

        for (int message = 0; message < 500; message++) {
            subscribers.stream()
                    .filter(EmbeddedChannel::isOpen)
                    .forEach(channel ->
                            channel.writeAndFlush(allocator.directBuffer(10_000).writeZero(10_000)));
        }
        long allocatedBytes = pools.stream()
                .mapToLong(pool -> pool.metric().usedDirectMemory())
                .sum();
        subscribers.forEach(EmbeddedChannel::close);

        assertThat(limit.evictions()).isGreaterThan(40);
        assertThat(allocatedBytes).isLessThan(limit.maxBytes() * 3 / 2);
    }

    /** Otherwise the client would take the next reply for the one that is missing. */
    @Test
    void disconnectsAClientWhoseReplyCannotBeBuffered() {
        EmbeddedChannel channel = stalledWith(1);
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                ((ByteBuf) message).release();
                throw new OutOfMemoryError("no direct memory");
            }
        });

        channel.write(Unpooled.wrappedBuffer(new byte[1]));

        assertThat(channel.isOpen()).isFalse();
        assertThat(log).singleElement().asString().contains("no direct memory");
    }

    @Test
    void smallMessagesDoNotRetainLargeBuffers() {
        EmbeddedChannel channel = stalledWith(1);
        for (int message = 0; message < 1_000; message++) {
            channel.writeAndFlush(Unpooled.buffer(4096).writeLong(message));
        }

        assertThat(channel.isOpen()).isTrue();
        channel.close();
    }
}
