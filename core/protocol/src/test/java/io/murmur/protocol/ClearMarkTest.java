package io.murmur.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.ClearMark;
import io.murmur.model.CompanionCache;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.junit.jupiter.api.Test;

class ClearMarkTest {

    @Test
    void keyEncodesSlotRange() {
        for (int first = 0; first < Slots.COUNT; first++) {
            int last = Math.min(Slots.COUNT - 1, first + 123);
            Key key = ClearMark.key("sessions", first, last);

            assertThat(key.slot()).isEqualTo(first);
            assertThat(ClearMark.lastSlot(key)).isEqualTo(last);
            assertThat(ClearMark.isKey(key)).isTrue();
            assertThat(ClearMark.cacheOf(key.cache())).isEqualTo("sessions");
        }
    }

    @Test
    void roundTripsKeyWithLongestCacheName() {
        Key key = ClearMark.key(CompanionCache.of("c".repeat(64)), 7, 15);
        WireWriter out = new WireWriter();
        CellCodec.writeKey(out, key);

        assertThat(CellCodec.readKey(new WireReader(out.array(), 0, out.size())))
                .isEqualTo(key);
    }

    @Test
    void clientKeyIsNotClearMark() {
        Key key = Key.of("sessions", "~");

        assertThat(ClearMark.isKey(key)).isFalse();
        assertThat(ClearMark.cacheOf(key.cache())).isEqualTo("sessions");
    }
}
