package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * File that Redis and Valkey write with {@code BGSAVE}: {@code dump.rdb}. Streams, arrays, values of modules and libraries of functions are passed by and counted.
 * Blocks; for one thread.
 */
public final class RdbFile {

    private static final int MAGIC_BYTES = 9;

    /** Of a key in an error. */
    private static final int SHOWN_BYTES = 200;

    /** From here on there is a checksum at the end. */
    private static final String FIRST_SUMMED = "REDIS0005";

    /** What may stand in front of a key, in the place of its value's type. */
    private static final int SLOT = 0xF4;

    private static final int FUNCTIONS = 0xF5;
    private static final int MODULE_FIELD = 0xF7;
    private static final int IDLE = 0xF8;
    private static final int FREQUENCY = 0xF9;
    private static final int FIELD = 0xFA;
    private static final int SIZES = 0xFB;
    private static final int EXPIRES_AT_MILLIS = 0xFC;
    private static final int EXPIRES_AT_SECOND = 0xFD;
    private static final int DATABASE = 0xFE;
    private static final int END = 0xFF;

    /** It is kept though others are evicted, since Redis 8.12. */
    private static final int BLESSED = 0xF1;

    /** In Redis 8.6, metadata that modules attach to a key. In Valkey 9, an unfinished slot import. */
    private static final int METADATA_OR_IMPORT = 0xF3;

    private final Summed summed;
    private final RdbReader in;
    private final ValueReader values;
    private final Skipped skipped;
    private final Map<String, Long> left = new TreeMap<>();

    /** @param mostBytes of one value */
    public RdbFile(InputStream file, int mostBytes) {
        this.summed = new Summed(file);
        this.in = new RdbReader(summed, mostBytes);
        this.values = new ValueReader(in);
        this.skipped = new Skipped(in);
    }

    /** What is done with a key. */
    public interface Each {

        /** @param expiresAtMillis since the Unix epoch; {@link RedisValue.Field#NEVER} for never */
        void take(long database, byte[] key, RedisValue value, long expiresAtMillis)
                throws IOException, InterruptedException;
    }

    /** What is done with a key whose value has too many elements to be read. */
    public interface Refusals {
        void take(long database, byte[] key, String why);
    }

    /** Returns what was passed by, and how often. */
    public Map<String, Long> left() {
        return left;
    }

    /**
     * Reads all keys.
     *
     * @throws DumpException when the file is damaged, or has something that is not known here
     */
    public void each(Each each, Refusals refusals) throws IOException, InterruptedException {
        String magic = new String(in.readBytes(MAGIC_BYTES), US_ASCII);
        if (!magic.matches("REDIS(?!0000)\\d{4}|VALKEY\\d{3}")) {
            throw new DumpException("this is no dump file of Redis or Valkey: it begins with '" + magic + "'");
        }
        boolean isSummed = magic.compareTo(FIRST_SUMMED) >= 0;
        long database = 0;
        long expiresAtMillis = RedisValue.Field.NEVER;
        while (true) {
            int type = in.readByte();
            switch (type) {
                case FIELD -> {
                    in.readString();
                    in.readString();
                }
                case SIZES -> {
                    in.readLength();
                    in.readLength();
                }
                case SLOT -> {
                    in.readLength();
                    in.readLength();
                    in.readLength();
                }
                case IDLE -> in.readLength();
                case FREQUENCY -> in.readByte();
                case BLESSED -> {}
                case DATABASE -> database = in.readLength();
                case EXPIRES_AT_MILLIS -> expiresAtMillis = in.readNumber(Long.BYTES);
                case EXPIRES_AT_SECOND -> expiresAtMillis = in.readNumber(Integer.BYTES) * 1000;
                case FUNCTIONS -> {
                    in.readString();
                    leave("libraries of functions");
                }
                case MODULE_FIELD -> skipped.module();
                case METADATA_OR_IMPORT -> {
                    if (magic.startsWith("VALKEY")) {
                        throw new DumpException(
                                "the file was saved during a slot migration and holds only some keys of those slots;"
                                        + " save it again when the migration has finished");
                    }
                    skipped.keyMetadata();
                    leave("metadata records of modules");
                }
                case END -> {
                    if (isSummed) {
                        checkSum();
                    } else if (summed.read() >= 0) {
                        // A damaged version number must not switch the checksum off.
                        throw DumpException.damaged();
                    }
                    return;
                }
                default -> {
                    in.beginValue();
                    byte[] key = in.readString();
                    RedisValue value = null;
                    try {
                        value = value(type);
                    } catch (DumpException.TooManyElements e) {
                        refusals.take(database, key, String.valueOf(e.getMessage()));
                    } catch (DumpException e) {
                        throw new DumpException("key '" + new String(key, 0, Math.min(key.length, SHOWN_BYTES), UTF_8)
                                + "': " + e.getMessage());
                    }
                    if (value != null) {
                        each.take(database, key, value, expiresAtMillis);
                    }
                    expiresAtMillis = RedisValue.Field.NEVER;
                }
            }
        }
    }

    private @Nullable RedisValue value(int type) throws IOException {
        return switch (type) {
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4, RdbType.STREAM_5 -> {
                skipped.stream(type);
                leave("streams");
                yield null;
            }
            case RdbType.ARRAY -> {
                skipped.array();
                leave("arrays");
                yield null;
            }
            case RdbType.MODULE -> {
                skipped.module();
                leave("values of modules");
                yield null;
            }
            default -> values.read(type);
        };
    }

    private void leave(String what) {
        left.merge(what, 1L, Long::sum);
    }

    /** A checksum of 0 says that none was wanted. */
    private void checkSum() throws IOException {
        long expected = summed.crc;
        long written = in.readNumber(Long.BYTES);
        if (written != 0 && written != expected) {
            throw DumpException.damaged();
        }
    }

    /** Bytes, and the checksum of those that were read. */
    private static final class Summed extends FilterInputStream {
        private long crc;

        Summed(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int next = in.read();
            if (next >= 0) {
                crc = Crc64.behind(crc, new byte[] {(byte) next}, 0, 1);
            }
            return next;
        }

        @Override
        public int read(byte[] into, int from, int most) throws IOException {
            int count = in.read(into, from, most);
            crc = Crc64.behind(crc, into, from, Math.max(0, count));
            return count;
        }
    }
}
