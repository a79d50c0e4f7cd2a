package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Committed;
import io.murmur.protocol.ClientReply.Conflict;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.wire.CommitCodec;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how a commit is split into runs. */
class CommitTaskTest {

    private static final long NOW = 1_800_000_000_000L;
    private static final Key MAP = Key.of("cache", "map");
    private static final Key LIST = Key.of("cache", "list");
    private static final QuorumSettings SETTINGS = QuorumSettings.of(Map.of("cache", CacheSettings.named("cache")), 0);

    /** Searches the list of {@link #storeLargeList} to its end. */
    private static final Step SEARCH = new Step(view(LIST, Opcode.LIST_INDEX_OF, List.of(field("absent")), 0), null);

    private final MemoryPages pages = new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(1, 2, 3));
    private final Map<Key, Cell.Live> cells = new HashMap<>();
    private int reads;

    @Test
    void stepThatReadsManyPagesEndsTheRun() {
        storeLargeList();
        CommitTask task = task(Collections.nCopies(3, SEARCH));

        assertPauses(task, NOW);
        assertPauses(task, NOW);

        assertThat(run(task, NOW)).isInstanceOf(Committed.class);
    }

    @Test
    void restartNoticesThatAFieldHasExpired() {
        storeLargeList();
        store(view(MAP, Opcode.MAP_PUT, List.of(field("permanent"))));
        store(view(MAP, Opcode.MAP_PUT_EXPIRING, List.of(field("expiring")), 10));
        Step hasField = new Step(
                view(MAP, Opcode.MAP_CONTAINS, List.of(field("expiring"))), CommitCodec.fingerprint(Elements.of(1)));
        CommitTask task = task(List.of(hasField, SEARCH, SEARCH));

        assertPauses(task, NOW);

        assertThat(run(task, NOW + 20)).isEqualTo(new Conflict(0));
    }

    @Test
    void failsAsSoonAsItsCopiesExceedTheLimitOfATransaction() {
        int valueBytes = 1 << 20;
        int maxKeys = TransactionFunction.MAX_WRITTEN_BYTES / valueBytes;
        List<ViewElement> large = List.of(new ViewElement(new byte[1], new byte[valueBytes - 100], 0));
        CommitTask task = task(IntStream.range(0, 4 * maxKeys)
                .mapToObj(i -> new Step(view(Key.of("cache", "map " + i), Opcode.MAP_PUT, large), null))
                .toList());

        assertThatThrownBy(() -> runToEnd(task)).hasMessageContaining("write at most");

        assertThat(reads).isLessThan(2 * maxKeys);
    }

    private void storeLargeList() {
        List<ViewElement> elements = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            elements.add(ViewElement.named((i + "x".repeat(600)).getBytes(UTF_8)));
        }
        store(view(LIST, Opcode.LIST_ADD_LAST, elements));
    }

    private void store(ClientRequest.View request) {
        Update.Put<Result> put = (Update.Put<Result>)
                ViewFunction.of(request, SETTINGS, pages, NOW).apply(cells.get(request.key()), NOW);
        TypedValue value = put.value().isPaged() ? pages.store(put.value()) : put.value();
        cells.put(request.key(), new Cell.Live(Version.ZERO, put.expiresAtMillis(), value));
    }

    private static ViewElement field(String name) {
        return new ViewElement(name.getBytes(UTF_8), new byte[1], 0);
    }

    private static ClientRequest.View view(Key key, Opcode type, List<ViewElement> elements, long... parameters) {
        return new ClientRequest.View(0, 0, 0, key, ViewOperation.of(type, elements, parameters), 0, null, null);
    }

    @SuppressWarnings("NullAway") // The operations of views need no CallLimits.
    private CommitTask task(List<Step> steps) {
        return new CommitTask(
                new ClientRequest.Commit(0, 0, 0, steps, Consistency.SERIAL, null, null, ClientRequest.Commit.NO_LOCKS),
                null,
                new StagedKey.Environment(SETTINGS, null, key -> pages, NOW),
                () -> {});
    }

    private Result run(CommitTask task, long wallMillis) {
        return task.run(new TransactionRun(
                this::read,
                key -> true,
                wallMillis,
                true,
                MemoryQuota.unlimited().newAccount()));
    }

    private Cell read(Key key) {
        reads++;
        Cell cell = cells.get(key);
        return cell == null ? new Cell.Tombstone(Version.ZERO) : cell;
    }

    private Result runToEnd(CommitTask task) {
        while (true) {
            try {
                return run(task, NOW);
            } catch (RuntimeException e) {
                if (!(RunResult.of(e) instanceof RunResult.NeedWorker)) {
                    throw e;
                }
            }
        }
    }

    private void assertPauses(CommitTask task, long wallMillis) {
        assertThatThrownBy(() -> run(task, wallMillis))
                .isInstanceOfSatisfying(
                        RuntimeException.class,
                        e -> assertThat(RunResult.of(e)).isInstanceOf(RunResult.NeedWorker.class));
    }
}
