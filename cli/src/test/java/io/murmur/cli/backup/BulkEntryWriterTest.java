package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.MurmurClient;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.SavedPages;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class BulkEntryWriterTest {

    @Test
    @Timeout(60)
    void finishDoesNotHangAfterWriteHasThrown(@TempDir Path folder) throws Exception {
        byte[] bytes = {'a'};
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            MurmurClient client = cluster.client();
            BulkEntryWriter writer = new BulkEntryWriter(client, rejection -> {});
            client.close();
            writer.write("default", bytes, TypedValue.string(bytes), Cell.NEVER, SavedPages.NONE);
            assertThatThrownBy(writer::finish).isInstanceOf(IOException.class);

            assertThatThrownBy(
                            () -> writer.write("default", bytes, TypedValue.string(bytes), Cell.NEVER, SavedPages.NONE))
                    .isInstanceOf(IOException.class);

            assertThatThrownBy(writer::finish).isInstanceOf(IOException.class);
        }
    }
}
