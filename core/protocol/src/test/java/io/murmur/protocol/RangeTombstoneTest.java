package io.murmur.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.junit.jupiter.api.Test;

class RangeTombstoneTest {

    @Test
    void keyEncodesSlotRange() {
        for (int first = 0; first < Slots.COUNT; first++) {
            int last = Math.min(Slots.COUNT - 1, first + 123);
            Key key = RangeTombstone.key("sessions", first, last);

            assertThat(key.slot()).isEqualTo(first);
            assertThat(RangeTombstone.lastSlot(key)).isEqualTo(last);
            assertThat(RangeTombstone.isKey(key)).isTrue();
            assertThat(RangeTombstone.cacheOf(key.cache())).isEqualTo("sessions");
        }
    }

    @Test
    void roundTripsKeyWithLongestCacheName() {
        Key key = RangeTombstone.key(SystemCache.of("c".repeat(64)), 7, 15);
        WireWriter out = new WireWriter();
        CellCodec.writeKey(out, key);

        assertThat(CellCodec.readKey(new WireReader(out.array(), 0, out.size())))
                .isEqualTo(key);
    }

    @Test
    void clientKeyIsNotRangeTombstone() {
        Key key = Key.of("sessions", "~");

        assertThat(RangeTombstone.isKey(key)).isFalse();
        assertThat(RangeTombstone.cacheOf(key.cache())).isEqualTo("sessions");
    }
}
