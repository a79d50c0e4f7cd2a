package io.murmur.engine.survey;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.survey.QueueStatus.JournalPosition;
import io.murmur.engine.survey.QueueStatus.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QueueReportTest {

    private final List<QueueStatus> queues = new ArrayList<>();

    private void add(Kind kind, String name, @Nullable Long lag, long ageMillis, JournalPosition... positions) {
        queues.add(new QueueStatus(
                kind, "cache", name.getBytes(UTF_8), null, 5L, lag, null, ageMillis, List.of(positions)));
    }

    private List<String> ranking() {
        return QueueReport.mostUrgent(List.of(new QueueReport(queues, List.of(), Set.of(), 0)), Map.of(1L, 100L))
                .queues()
                .stream()
                .map(queue -> new String(queue.key(), UTF_8))
                .toList();
    }

    @Test
    void ordersAllKindsByLag() {
        add(Kind.STREAM, "idle", 0L, 0);
        add(Kind.STREAM, "stuck", 0L, 9_000);
        add(Kind.LIST, "list", null, 99_000);
        add(Kind.STREAM, "small", 2L, 50);
        add(Kind.FEED, "feed", null, 1, new JournalPosition(1, 60));
        add(Kind.STREAM, "behind", 300L, 0);

        assertThat(ranking()).containsExactly("behind", "feed", "small", "stuck", "list", "idle");
    }

    @Test
    void truncationKeepsTheGreatestLagAndTheOldestMessage() {
        for (int queue = 0; queue < 200; queue++) {
            add(Kind.STREAM, "busy" + queue, 1L, 100);
        }
        add(Kind.STREAM, "stuck", 0L, 9_000);
        add(Kind.STREAM, "behind", 300L, 1);

        assertThat(ranking()).hasSize(100).startsWith("behind").endsWith("stuck");
    }
}
