package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import org.junit.jupiter.api.Test;

class QueuedTransactionTest {

    private final QueuedTransaction.QueueBudget budget = new QueuedTransaction.QueueBudget(100_000);

    private Reply queueInNewTransaction(int valueBytes) {
        ResolvedCommand set = new ResolvedCommand(
                CommandTable.get("set"),
                CommandRequest.of("set", "key", "x".repeat(valueBytes)),
                Levels.CACHE_DEFAULTS,
                CacheSettings.named("test"));
        return new QueuedTransaction().queue(set, budget);
    }

    @Test
    void smallTransactionsHaveALimitedReserve() {
        assertThat(queueInNewTransaction(99_000)).isEqualTo(new Reply.Simple("QUEUED"));

        assertThat(queueInNewTransaction(50_000)).asString().contains("TRYAGAIN");
        for (int open = 0; open < 3; open++) {
            assertThat(queueInNewTransaction(30_000)).isEqualTo(new Reply.Simple("QUEUED"));
        }
        assertThat(queueInNewTransaction(30_000)).asString().contains("TRYAGAIN");
    }

    @Test
    void doesNotSuggestRetryingATransactionThatNeverFits() {
        assertThat(queueInNewTransaction(100_001)).asString().contains("ERR the transaction exceeds 97.7 KiB");
    }
}
