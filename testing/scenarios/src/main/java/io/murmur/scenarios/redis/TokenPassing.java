package io.murmur.scenarios.redis;

import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import java.time.Duration;
import java.util.List;

/** Clients at several nodes pass one token around with {@code BLPOP} and {@code RPUSH}. None of them may starve. */
final class TokenPassing {

    static final int CLIENTS = 6;

    /** The timeout of each {@code BLPOP}, which must not elapse. Clock skew can delay a waiter by 500 ms. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(1);

    private static final String PUSH = "RPUSH token 1";
    private static final String POP = "BLPOP token " + MAX_WAIT.toSeconds();

    private final World world;
    private final long endNanos;
    private final Runnable onDone;
    private int running;

    TokenPassing(World world, Runnable onDone) {
        this.world = world;
        this.endNanos = world.nowNanos() + 2 * MAX_WAIT.toNanos();
        this.onDone = onDone;
    }

    /** Starts a client. The first one creates the token. */
    void add(ClientConnection client) {
        if (running++ == 0) {
            push(client);
        } else {
            pop(client);
        }
    }

    private void pop(ClientConnection client) {
        client.send(List.of(POP), exchange -> {
            if (exchange.hasSucceeded() && !exchange.replies().getFirst().isNil()) {
                world.count("redis token passes");
                push(client);
            } else {
                world.violation(new Violation("no waiter starves", exchange.toString()));
                finish();
            }
        });
    }

    private void push(ClientConnection client) {
        client.send(List.of(PUSH), exchange -> {
            if (client.isOpen() && world.nowNanos() < endNanos) {
                pop(client);
            } else {
                finish();
            }
        });
    }

    private void finish() {
        if (--running == 0) {
            onDone.run();
        }
    }
}
