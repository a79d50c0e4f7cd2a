package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.PageName;
import io.murmur.migration.load.SavedPages;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class BackupPagesTest {

    /** A null page would mean "fetch it and try again", which an export cannot do. */
    @Test
    void reportsMissingPageAsDamage() {
        PageName name = new PageName(CollectionId.read(ByteBuffer.allocate(CollectionId.BYTES)), 2, 0);

        assertThatThrownBy(() -> new BackupPages(SavedPages.NONE).page(name))
                .isInstanceOf(DamagedCollectionException.class)
                .hasMessageContaining("is missing");
    }
}
