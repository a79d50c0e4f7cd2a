package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.http.api.RingStatus;
import io.murmur.storage.sstable.SavedFile;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Uses two partitions in two regions. The first is owned by a, b (west) and d, e (east); the second by b, c and e, d.
 */
class BackupOwnersTest {

    private static final String RING = """
            {"members": [
              {"id": "1-a", "name": "a", "region": "west"}, {"id": "1-b", "name": "b", "region": "west"},
              {"id": "1-c", "name": "c", "region": "west"}, {"id": "1-d", "name": "d", "region": "east"},
              {"id": "1-e", "name": "e", "region": "east"}],
             "owners": [["a", "b", "d", "e"], ["b", "c", "e", "d"]]}""";

    private static BackupOwners owners() throws Exception {
        return BackupOwners.ofRing(ApiJson.read(new ObjectMapper().readTree(RING), RingStatus.class));
    }

    @Test
    void replicasAreFirstOwnersInEachRegion() throws Exception {
        int second = Slots.COUNT / 2;

        assertThat(owners().isOwner("1-a", 0, 2)).isTrue();
        assertThat(owners().isOwner("1-a", second, 2)).isFalse();
        assertThat(owners().isOwner("1-d", 0, 1)).isTrue();
        assertThat(owners().isOwner("1-b", 0, 1)).isFalse();
    }

    @Test
    void toleratesHalfOfReplicasMissingAcrossRegions() throws Exception {
        assertThat(owners().isMajorityMissing(List.of("1-a", "1-b"), 2)).isFalse();
        assertThat(owners().isMajorityMissing(List.of("1-a", "1-b", "1-d"), 2)).isTrue();
        assertThat(owners().isMajorityMissing(List.of("1-a", "1-b"), 1)).isFalse();
        assertThat(owners().isMajorityMissing(List.of("1-d", "1-a"), 1)).isTrue();
    }

    /** A previous owner may still hold keys that the new owners have since deleted and purged. */
    @Test
    void ignoresDataFromNodeThatIsNotAReplica() throws Exception {
        JsonNode cache =
                JsonNodeFactory.instance.objectNode().put("name", "sessions").put("replicas", 1);
        Backup backup = new Backup(
                "now",
                "murmur",
                ClusterVersion.CURRENT,
                List.of(),
                List.of(ApiJson.read(cache, CacheStatus.class)),
                Map.of(),
                "",
                owners(),
                Duration.ZERO);
        Key key = RangeTombstone.key("sessions", 0, 1);
        SavedFile ofFirst = new SavedFile(Backup.nameOf("1-a", 7, "12.mapdb"), 1, 7);
        SavedFile ofSecond = new SavedFile(Backup.nameOf("1-b", -7, "12.mapdb"), 1, -7);

        assertThat(backup.isFromReplica(ofFirst, key)).isTrue();
        assertThat(backup.isFromReplica(ofSecond, key)).isFalse();
        assertThat(Backup.of(backup.toJson())).isEqualTo(backup);
    }
}
