package io.murmur.migration.verify;

import io.murmur.migration.data.Dataset;

/**
 * The origin or the replica of a migration.
 *
 * @param name "Redis" or "Murmur"
 */
public record MigrationSide(String name, Dataset dataset, Metadata metadata) implements AutoCloseable {
    @Override
    public void close() {
        dataset.close();
        metadata.close();
    }
}
