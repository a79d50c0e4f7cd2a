package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.util.Locale;

/**
 * Writes an RDB file with the oldest version that can represent its content. Performs blocking I/O. After an exception,
 * the file must be discarded. Not thread-safe.
 */
public final class RdbFileWriter {

    private static final int BUFFER_BYTES = 64 << 10;

    private final SeekableByteChannel file;
    private final RdbDialect dialect;
    private final OutputStream buffer;
    private final RdbWriter out;
    private int database = -1;

    /**
     * Starts a file.
     *
     * @param file empty, and open for reading and writing; the caller must close it
     * @param dialect the newest format that the file may use
     */
    public RdbFileWriter(SeekableByteChannel file, RdbDialect dialect) throws IOException {
        this.file = file;
        this.dialect = dialect;
        this.buffer = new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES);
        this.out = new RdbWriter(buffer);
        writeHeader();
    }

    /**
     * Writes the source code of a function library.
     *
     * @throws DumpException if only Valkey loads it, and the dialect is another one. Redis would reject the whole file
     */
    public void writeLibrary(byte[] code) throws IOException {
        String source = new String(code, UTF_8);
        if (source.contains("server.register_function") && !source.contains("local server")) {
            if (dialect != RdbDialect.VALKEY_9) {
                throw new DumpException("the function library '"
                        + source.lines().findFirst().orElse("")
                        + "' calls server.register_function, which Redis lacks");
            }
            out.require(dialect);
        }
        out.writeLibrary(code);
    }

    /**
     * Starts a key, and returns the writer to which the caller must write its value.
     *
     * @param expiresAtMillis milliseconds since the Unix epoch, or {@link RedisValue.Field#NEVER}
     */
    public ValueWriter startKey(int keyDatabase, byte[] key, long expiresAtMillis) throws IOException {
        if (keyDatabase != database) {
            database = keyDatabase;
            out.writeByte(RdbFile.DATABASE);
            out.writeLength(database);
        }
        if (expiresAtMillis != RedisValue.Field.NEVER) {
            out.writeByte(RdbFile.EXPIRES_AT_MILLIS);
            out.writeNumber(RedisValue.Field.unixMillisOf(expiresAtMillis), Long.BYTES);
        }
        return new ValueWriter(out, dialect, key);
    }

    /** Completes the file. Reads it once, because the checksum covers the version, which is known only now. */
    public void finish() throws IOException {
        out.writeByte(RdbFile.END);
        buffer.flush();
        file.position(0);
        writeHeader();
        buffer.flush();
        file.position(0);
        long checksum = 0;
        byte[] chunk = new byte[BUFFER_BYTES];
        for (int count = 0; count >= 0; count = file.read(ByteBuffer.wrap(chunk))) {
            checksum = Crc64.update(checksum, chunk, 0, count);
        }
        out.writeNumber(checksum, Long.BYTES);
        buffer.flush();
    }

    /** Returns the releases that load the file, for use in messages. */
    public String readers() {
        int version = out.version();
        if (version == RdbDialect.VALKEY_9.version()) {
            return "Valkey 9 and later";
        }
        if (version > RdbDialect.REDIS_7_2.version()) {
            return "Redis " + (version == RdbDialect.REDIS_7_4.version() ? "7.4" : "8.12") + " and later";
        }
        return "Redis " + (version == RdbDialect.REDIS_7_2.version() ? "7.2" : "7.0") + " and later, and Valkey";
    }

    private void writeHeader() throws IOException {
        String format = out.version() == RdbDialect.VALKEY_9.version() ? "VALKEY%03d" : "REDIS%04d";
        out.writeRaw(String.format(Locale.ROOT, format, out.version()).getBytes(US_ASCII));
    }
}
