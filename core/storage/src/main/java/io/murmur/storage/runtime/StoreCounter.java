package io.murmur.storage.runtime;

/** The events that a store counts. */
public enum StoreCounter {
    /** The number of writes that were admitted. */
    WRITES,
    /** The number of writes that were rejected. */
    REJECTED_WRITES,
    /** The number of reads answered by the row cache. */
    ROW_CACHE_HITS,
    /** The number of reads answered by memtables. */
    MEMTABLE_HITS,
    /** The number of look-ups in SSTables. */
    SSTABLE_READS,
    /** How often a Bloom filter ruled out an SSTable. */
    BLOOM_SKIPS,
    /** The approximate size of the keys and cells that scans have read from SSTables. */
    SCANNED_BYTES,
    /** The number of memtables written as SSTables. */
    FLUSHES,
    /** The number of SSTables written from cells that were copied from another replica. */
    BULK_TABLES,
    /** The number of SSTables that have been deleted. */
    DELETED_TABLES,
    /** The number of completed compactions. */
    COMPACTIONS,

    /** Compactions that were due, but did not fit on the disk. */
    COMPACTIONS_WITHOUT_SPACE,
    /** The number of SSTables whose checksum was verified in the background. */
    TABLES_SCRUBBED,
    /** The number of SSTables found damaged. */
    SSTABLE_FAULTS,
    /** The number of tombstones, expired cells and cleared cells that compactions have dropped. */
    PURGED,
    /** The number of group commits. */
    LOG_GROUPS,
    /** The number of bytes written to the commit log. */
    LOG_BYTES
}
