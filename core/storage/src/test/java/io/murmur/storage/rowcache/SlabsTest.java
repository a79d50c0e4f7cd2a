package io.murmur.storage.rowcache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SlabsTest {

    private static final int QUEUE_LENGTH = 200;

    @Test
    void removesRowsInFifoOrderAndReusesSlabs() {
        Slabs slabs = new Slabs();
        Slabs.Fifo fifo = slabs.new Fifo();
        Random random = new Random(1);
        ArrayDeque<byte[]> expected = new ArrayDeque<>();
        for (int step = 0; step < 10_000; step++) {
            int wanted = step % 7 == 0 ? Slabs.MAX_CONTENT_BYTES : random.nextInt(300);
            int row = fifo.add(wanted, step % 32);
            assertThat(slabs.capacity(row)).isBetween(wanted, wanted + 3);
            byte[] content = new byte[slabs.capacity(row)];
            random.nextBytes(content);
            slabs.write(row, content);
            expected.add(content);
            if (step >= QUEUE_LENGTH) {
                byte[] found = new byte[slabs.capacity(fifo.first())];
                slabs.read(fifo.first(), found);
                assertThat(found).isEqualTo(expected.remove());
                assertThat(slabs.flags(fifo.first())).isEqualTo((step - QUEUE_LENGTH) % 32);
                fifo.removeFirst();
            }
        }

        assertThat(slabs.allocatedBytes())
                .isLessThan(2L
                        * expected.stream().mapToInt(content -> content.length).sum());
    }
}
