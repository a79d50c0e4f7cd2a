package io.murmur.storage.sstable;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * A sample of an SSTable's cells, weighted by size: the cell at every {@code strideBytes}-th byte of the data. A cell
 * larger than the stride may occur several times. Compaction uses it to estimate how many bytes it would free.
 */
public record CellSample(long strideBytes, List<Point> points) {

    /** At least half as many points remain after downsampling, which gives a standard error below 5 %. */
    private static final int MAX_POINTS = 256;

    /** Long keys reduce the number of points, because the samples of all SSTables stay in memory. */
    private static final int MAX_KEY_BYTES = 128 << 10;

    private static final int MIN_POINTS = 8;
    private static final int MIN_STRIDE_BYTES = 4 << 10;

    /** Approximate size of a stored cell without its key and value. */
    private static final int CELL_OVERHEAD_BYTES = 40;

    /**
     * A sampled cell.
     *
     * @param expiresAtMillis the expiry time as in {@link Cell.Live}, or {@link Cell#NEVER} for a tombstone
     */
    public record Point(Key key, Version version, int valueBytes, long expiresAtMillis) {

        public static Point of(Key key, Cell cell) {

            long expiry = cell instanceof Cell.Live live ? live.expiresAtMillis() : Cell.NEVER;
            return new Point(key, cell.version(), storedValueBytes(cell), expiry);
        }

        /** Returns the approximate size of the key and cell on disk. */
        public int bytes() {
            return CELL_OVERHEAD_BYTES + key.bytes().length + valueBytes;
        }
    }

    private static int storedValueBytes(CellView cell) {
        return cell instanceof Cell.Live live ? live.value().storedBytes().length : Math.max(0, cell.valueLength());
    }

    /** Returns the approximate size of all cells of the SSTable. */
    public long totalBytes() {
        return strideBytes * points.size();
    }

    void write(WireWriter out) {
        out.writeLong(strideBytes);
        out.writeInt(points.size());
        for (Point point : points) {
            CellCodec.writeKey(out, point.key());
            CellCodec.writeVersion(out, point.version());
            out.writeInt(point.valueBytes());
            out.writeLong(point.expiresAtMillis());
        }
    }

    /** Reads a sample. Returns an empty one at the end of the input, because early SSTables have none. */
    static CellSample read(WireReader in) {
        if (in.remaining() == 0) {
            return new Builder().build();
        }
        long strideBytes = in.readLong();
        List<Point> points = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            points.add(new Point(CellCodec.readKey(in), CellCodec.readVersion(in), in.readInt(), in.readLong()));
        }
        return new CellSample(strideBytes, List.copyOf(points));
    }

    /** Collects the sample while an SSTable is written. */
    static final class Builder {
        private List<Point> points = new ArrayList<>();
        private long strideBytes = MIN_STRIDE_BYTES;
        private long totalBytes;
        private long keyBytes;

        void add(Key key, CellView cell) {
            totalBytes += CELL_OVERHEAD_BYTES + key.bytes().length + storedValueBytes(cell);
            while (strideBytes * (points.size() + 1) <= totalBytes) {
                add(Point.of(key, cell.toCell()));
                if (points.size() == MAX_POINTS || (keyBytes > MAX_KEY_BYTES && points.size() >= 2 * MIN_POINTS)) {
                    downsample();
                }
            }
        }

        private void add(Point point) {
            points.add(point);
            keyBytes += point.key().bytes().length;
        }

        /** Drops every second point and doubles the stride. */
        private void downsample() {
            List<Point> all = points;
            points = new ArrayList<>();
            keyBytes = 0;
            strideBytes *= 2;
            for (int i = 1; i < all.size(); i += 2) {
                add(all.get(i));
            }
        }

        CellSample build() {
            return new CellSample(strideBytes, List.copyOf(points));
        }
    }
}
