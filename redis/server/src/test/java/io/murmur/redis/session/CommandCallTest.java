package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRefusal;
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

    private final BlockingQueue<Reply> answers = new LinkedBlockingQueue<>();
    private final EventLoop loop = new DefaultEventLoop();
    private final CommandCall call = new CommandCall(
            new CommandRequest(new byte[] {'a'}),
            new ClientSession(1, loop, CacheSettings.named("test"), new NoLine()),
            Levels.OF_CACHE,
            answers::add);

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void whatIsThrownOnTheWayIsTheAnswer() {
        call.goOn(() -> {
            throw new CommandRefusal("ERR no");
        });
        assertThat(answers).containsExactly(Reply.error("ERR no"));
    }

    @Test
    void whatFailsUnexpectedlyIsAnswered() {
        call.goOn(() -> {
            throw new IllegalStateException("oops");
        });
        assertThat(answers).containsExactly(Reply.error("ERR internal error; the node's log says more"));
    }

    @Test
    void whatIsThrownBehindTheAnswerDoesNotAnswerAgain() {
        call.goOn(() -> {
            call.answer(Reply.OK);
            throw new IllegalStateException("oops");
        });
        assertThat(answers).containsExactly(Reply.OK);
    }

    @Test
    void longWorkIsDoneBesideTheLoopThatGoesOnWithIt() throws InterruptedException {
        call.work(
                2 << 20,
                loop::inEventLoop,
                wasOnLoop -> call.answer(
                        new Reply.Items(List.of(new Reply.Truth(wasOnLoop), new Reply.Truth(loop.inEventLoop())))));
        assertThat(answers.poll(10, TimeUnit.SECONDS))
                .isEqualTo(new Reply.Items(List.of(new Reply.Truth(false), new Reply.Truth(true))));
    }

    @Test
    void whatLongWorkThrowsIsTheAnswer() throws InterruptedException {
        call.work(
                2 << 20,
                () -> {
                    throw new CommandRefusal("ERR no");
                },
                ignored -> call.answer(Reply.OK));
        assertThat(answers.poll(10, TimeUnit.SECONDS)).isEqualTo(Reply.error("ERR no"));
    }
}
