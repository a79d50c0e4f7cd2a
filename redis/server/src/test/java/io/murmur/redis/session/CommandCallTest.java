package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CommandCallTest {

    private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
    private final EventLoop loop = new DefaultEventLoop();
    private final CommandCall call = new CommandCall(
            new CommandRequest(new byte[] {'a'}),
            new ClientSession(1, loop, CacheSettings.named("test"), new StubConnection()),
            Levels.CACHE_DEFAULTS,
            replies::add);

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void commandExceptionBecomesErrorReply() {
        call.runStep(() -> {
            throw new CommandException("ERR no");
        });
        assertThat(replies).containsExactly(Reply.error("ERR no"));
    }

    @Test
    void unexpectedExceptionBecomesInternalError() {
        call.runStep(() -> {
            throw new IllegalStateException("oops");
        });
        assertThat(replies).containsExactly(Reply.error("ERR internal error; see the node's log"));
    }

    @Test
    void exceptionAfterReplySendsNoSecondReply() {
        call.runStep(() -> {
            call.reply(Reply.OK);
            throw new IllegalStateException("oops");
        });
        assertThat(replies).containsExactly(Reply.OK);
    }

    @Test
    void largeComputationRunsOnWorkerAndResumesOnEventLoop() throws InterruptedException {
        call.compute(
                2 << 20,
                loop::inEventLoop,
                wasOnLoop -> call.reply(
                        new Reply.Array(List.of(new Reply.Bool(wasOnLoop), new Reply.Bool(loop.inEventLoop())))));
        assertThat(replies.poll(10, TimeUnit.SECONDS))
                .isEqualTo(new Reply.Array(List.of(new Reply.Bool(false), new Reply.Bool(true))));
    }

    @Test
    void workerExceptionBecomesErrorReply() throws InterruptedException {
        call.compute(
                2 << 20,
                () -> {
                    throw new CommandException("ERR no");
                },
                ignored -> call.reply(Reply.OK));
        assertThat(replies.poll(10, TimeUnit.SECONDS)).isEqualTo(Reply.error("ERR no"));
    }
}
