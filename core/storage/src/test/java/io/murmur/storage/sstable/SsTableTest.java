package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.cluster.Storage.StorageFault;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;
import org.mapdb.DBException;

class SsTableTest {

    /** Misreporting damage would make the replica reject requests until it is rebuilt. */
    @Test
    void outOfMemoryIsNotDamage() {
        OutOfMemoryError full = new OutOfMemoryError("planted");

        assertThatThrownBy(() -> SsTable.toIoException(7, new DBException.OutOfMemory(full)))
                .isSameAs(full);
    }

    @Test
    void otherMapDbExceptionsAreDamage() {
        assertThat(SsTable.toIoException(7, new DBException.DataCorruption("planted")))
                .hasMessageContaining("is damaged");
        assertThat(SsTable.toIoException(7, new IllegalStateException("planted")))
                .hasMessageContaining("is damaged");
    }

    /** A node that runs out of file descriptors must not quarantine its SSTables. */
    @Test
    void resourceExhaustionIsNotDamage() {
        assertThat(SsTable.toIoException(
                        7, new DBException.VolumeIOError(new FileSystemException("7", null, "Too many open files"))))
                .isNotInstanceOf(DamagedTableException.class);
        assertThat(DamagedTableException.isEnvironmentFailure(new NoSuchFileException("7")))
                .isFalse();
        assertThat(DamagedTableException.isEnvironmentFailure(
                        new IOException("Map failed", new OutOfMemoryError("planted"))))
                .isTrue();
        assertThat(SsTable.toIoException(7, new DBException.DataCorruption("planted")))
                .isInstanceOf(DamagedTableException.class);
    }

    @Test
    void reportsDamagedFaultOnlyForCorruptFile() {
        assertThat(DamagedTableException.faultOf(SsTable.toIoException(7, new DBException.DataCorruption("planted"))))
                .isEqualTo(StorageFault.DAMAGED);
        assertThat(DamagedTableException.faultOf(SsTable.toIoException(
                        7, new DBException.VolumeIOError(new FileSystemException("7", null, "Too many open files")))))
                .isEqualTo(StorageFault.OVERLOADED);
    }
}
