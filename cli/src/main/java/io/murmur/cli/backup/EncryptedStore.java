package io.murmur.cli.backup;

import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and authenticates the files of another store (docs/design/operations.md#backups). A file's name is
 * authenticated with its content, so files cannot be swapped or renamed. The stored name has the suffix
 * {@code .KEYID.enc}, so a listing reveals a wrong key, and a writer never replaces the files of another key.
 */
final class EncryptedStore implements BackupStore {

    private static final Pattern ENCRYPTED_NAME = Pattern.compile(".+\\.([0-9a-f]{8})\\.enc");
    private static final int WRITE_BUFFER_BYTES = 1 << 20;

    private final BackupStore store;
    private final AesGcmHkdfStreaming cipher;
    private final String suffix;

    EncryptedStore(BackupStore store, BackupKey key) {
        this.store = store;
        this.cipher = key.cipher();
        this.suffix = "." + key.id() + ".enc";
    }

    /**
     * Verifies by their names that the files in a directory of the underlying store were written with a key.
     *
     * @param plainSuffix the suffix of the directory's files if they are not encrypted
     * @param key the key, or null to require unencrypted files
     * @return whether the directory has any such files
     * @throws IOException if a file was written with another key, or without one
     */
    static boolean requireKey(BackupStore store, String folder, String plainSuffix, @Nullable BackupKey key)
            throws IOException {
        String expectedId = key == null ? "" : key.id();
        boolean hasFiles = false;
        for (String name : store.list(folder)) {
            Matcher encrypted = ENCRYPTED_NAME.matcher(name);
            String id = encrypted.matches() ? encrypted.group(1) : "";
            if (id.isEmpty() && !name.endsWith(plainSuffix)) {
                continue;
            }
            if (!id.equals(expectedId)) {
                throw new IOException(store.locate(folder + "/" + name) + describeMismatch(id, key));
            }
            hasFiles = true;
        }
        return hasFiles;
    }

    private static String describeMismatch(String id, @Nullable BackupKey key) {
        if (key == null) {
            return " is encrypted; pass the file with key " + id + " as --key-file";
        }
        return id.isEmpty()
                ? " is not encrypted. If this location should be encrypted, do not trust that file, and move it away."
                        + " Otherwise omit --key-file, or start encrypted backups in a new location"
                : " is encrypted with key " + id + ", not with " + key
                        + "; pass the right --key-file, or use a new location for a new key";
    }

    @Override
    public String locate(String name) {
        return store.locate(name.isEmpty() ? name : name + suffix);
    }

    @Override
    public List<String> list(String folder) throws IOException {
        return store.list(folder).stream().map(this::withoutSuffix).sorted().toList();
    }

    /** Omits the files that were not written with this key. {@link #list} cannot tell those from directories. */
    @Override
    public SortedMap<String, Long> sizes(String folder) throws IOException {
        SortedMap<String, Long> sizes = new TreeMap<>();
        store.sizes(folder).forEach((name, bytes) -> {
            if (name.endsWith(suffix)) {
                sizes.put(withoutSuffix(name), bytes);
            }
        });
        return sizes;
    }

    private String withoutSuffix(String name) {
        return name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : name;
    }

    @Override
    public long size(String name) throws IOException {
        return store.size(name + suffix);
    }

    @Override
    public long storedSize(long contentBytes) {
        return cipher.expectedCiphertextSize(contentBytes);
    }

    @Override
    public boolean isReadable(String name) throws IOException {
        return store.isReadable(name + suffix);
    }

    @Override
    public boolean isLocal() {
        return store.isLocal();
    }

    @Override
    public InputStream newInputStream(String name) throws IOException {
        Ciphertext ciphertext = new Ciphertext(store.newInputStream(name + suffix));
        InputStream plaintext;
        try {
            plaintext = cipher.newDecryptingStream(ciphertext, name.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            ciphertext.close();
            throw new IOException("cannot decrypt " + locate(name) + ": " + e.getMessage(), e);
        }
        return new BlockInputStream() {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                try {
                    return plaintext.read(into, offset, length);
                } catch (IOException e) {
                    throw ciphertext.failureOr(new Modified(locate(name), e));
                }
            }

            @Override
            public void close() throws IOException {
                ciphertext.close();
            }
        };
    }

    /** Remembers a failure of the underlying store, so that it is not mistaken for a modified file. */
    private static final class Ciphertext extends BlockInputStream {
        private final InputStream in;
        private @Nullable IOException failure;

        Ciphertext(InputStream in) {
            this.in = in;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            try {
                return in.read(into, offset, length);
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }

        IOException failureOr(IOException other) {
            return failure == null ? other : failure;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }

    @Override
    public void authenticate(String name) throws IOException {
        read(name, OutputStream.nullOutputStream());
    }

    @Override
    public PendingFile create(String name, long bytes) throws IOException {
        PendingFile stored = store.create(name + suffix, storedSize(bytes));
        OutputStream ciphertext = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                stored.append(new byte[] {(byte) value});
            }

            @Override
            public void write(byte[] from, int offset, int length) throws IOException {
                stored.append(Arrays.copyOfRange(from, offset, offset + length));
            }
        };
        OutputStream plaintext;
        try {
            plaintext = cipher.newEncryptingStream(
                    new BufferedOutputStream(ciphertext, WRITE_BUFFER_BYTES), name.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            stored.close();
            throw new IOException("cannot encrypt " + locate(name) + ": " + e.getMessage(), e);
        }
        return new PendingFile() {
            @Override
            public void append(byte[] next) throws IOException {
                plaintext.write(next);
            }

            @Override
            public void finish() throws IOException {
                plaintext.close();
                stored.finish();
            }

            @Override
            public void close() throws IOException {
                stored.close();
            }
        };
    }

    @Override
    public void delete(List<String> names) throws IOException {
        store.delete(names.stream().map(name -> name + suffix).toList());
    }

    /** Acquires the lock of the underlying store. A lock file contains no data, and is not encrypted. */
    @Override
    public Lock lock(String folder) throws IOException {
        return store.lock(folder);
    }
}
