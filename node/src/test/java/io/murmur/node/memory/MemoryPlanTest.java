package io.murmur.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Limits;
import io.murmur.spi.HeapShare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryPlanTest {

    private static final long GIB = 1L << 30;

    private static MemoryPlan plan(long memoryBytes, int cores) {
        long heapBytes = MemoryPlan.heapBytesFor(memoryBytes);
        return MemoryPlan.of(heapBytes, MemoryPlan.defaultShards(heapBytes, cores));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 16, 512})
    void allLimitsFitTogether(int cores) {
        for (long memory = MemoryPlan.MIN_MEMORY_BYTES; memory <= 1024 * GIB; memory += memory / 16) {
            MemoryPlan plan = plan(memory, cores);

            assertThat(plan.neededHeapBytes()).as("%s", plan).isLessThanOrEqualTo(plan.heapBytes());
            assertThat(plan.totalBytes()).as("%s", plan).isBetween(memory * 9 / 10, memory);
            // The JVM limits direct memory to the size of the heap.
            assertThat(plan.directBytes()).isLessThan(plan.heapBytes());
            assertThat(plan.bytes(HeapShare.LARGE_REQUESTS)).isGreaterThan(Limits.VALUE_CEILING_BYTES);
        }
    }

    @Test
    void largerMemtablesReduceTheRowCache() {
        MemoryPlan plan = MemoryPlan.of(3 * GIB, 1, 100 << 20);

        assertThat(MemoryPlan.of(3 * GIB, 1).rowCacheBytes() - plan.rowCacheBytes())
                .isEqualTo((6L * (100 - 64)) << 20);
    }

    @Test
    void defaultIsTheContainerLimitOrAQuarterOfTheMachine() {
        assertThat(new MachineMemory(32 * GIB, 16 * GIB).defaultNodeBytes()).isEqualTo(16 * GIB);
        assertThat(new MachineMemory(32 * GIB, 32 * GIB).defaultNodeBytes()).isEqualTo(8 * GIB);
        assertThat(new MachineMemory(GIB, GIB).defaultNodeBytes()).isEqualTo(GIB / 2);
    }

    @Test
    void sizingGuideShowsThePlans() throws IOException {
        StringBuilder table = new StringBuilder();
        for (long mebibytes : new long[] {512, 1024, 2048, 4096, 16_384, 65_536}) {
            MemoryPlan plan = plan(mebibytes << 20, 4);
            table.append(String.format(
                    Locale.ROOT,
                    "| %,d | %,d | %d | %,d | %,d | %,d | %,d |\n",
                    mebibytes,
                    plan.heapBytes() >> 20,
                    plan.shards(),
                    plan.rowCacheBytes() >> 20,
                    plan.memtableBytes() >> 20,
                    plan.bytes(HeapShare.CLIENT_BUFFERS) >> 20,
                    plan.bytes(HeapShare.LARGE_REQUESTS) >> 20));
        }

        assertThat(Files.readString(Path.of("../docs/guides/sizing.md"))).contains(table);
    }
}
