package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.TagRecord;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.feed.ConsumerStateEntry;
import org.junit.jupiter.api.Test;

class LegacyKeysTest {

    private static Key stored(String cache, int slot, String name) {
        return Key.inSlot(cache, KeyKind.ENTRY, slot, "\0" + name);
    }

    @Test
    void translatesTagRecordsAndDecisionsInBothDirections() {
        Key tag = TagRecord.key("cache", "rød");
        Key storedTag = stored("cache", Key.of("cache", "rød").slot(), "tag rød");
        assertThat(LegacyFormat.key(storedTag)).isEqualTo(tag);
        assertThat(LegacyFormat.storedKey(tag)).isEqualTo(storedTag);

        for (String name : new String[] {"group of a", "local group of a"}) {
            Key decision = Key.inSlot("cache", KeyKind.DECISION, 4711, name);
            assertThat(LegacyFormat.key(stored("cache", 4711, name))).isEqualTo(decision);
            assertThat(LegacyFormat.storedKey(decision)).isEqualTo(stored("cache", 4711, name));
        }
    }

    @Test
    void translatesScriptsAndConsumerState() {
        assertThat(LegacyFormat.key(stored("cache", 1, "script 0a"))).isEqualTo(Key.of("cache", KeyKind.SCRIPT, "0a"));
        assertThat(LegacyFormat.key(stored(Caches.FUNCTIONS, 0, "libraries")))
                .isEqualTo(Key.of(Caches.FUNCTIONS, KeyKind.SCRIPT, "libraries"));
        assertThat(LegacyFormat.key(stored("cache", 1, "follower group g")))
                .isEqualTo(ConsumerStateEntry.group("cache", "g").key());
        assertThat(LegacyFormat.key(stored("cache", 1, "set aside")))
                .isEqualTo(ConsumerStateEntry.setAside("cache").key());
    }

    @Test
    void keepsKeysOfApplications() {
        for (Key key : new Key[] {Key.of("cache", "tag red"), stored("cache", 1, "libraries")}) {
            assertThat(LegacyFormat.key(key)).isEqualTo(key);
            assertThat(LegacyFormat.storedKey(key)).isEqualTo(key);
        }
    }
}
