package io.murmur.security;

import io.murmur.transport.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/** Reads private keys from PEM files. Bouncy Castle parses the files, because Netty alone cannot read Ed25519 keys. */
public final class PrivateKeys {

    private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

    private PrivateKeys() {}

    /**
     * Returns the first unencrypted PKCS#8 key in a file.
     *
     * @throws IOException if the file cannot be read or holds no such key; the message names the file and the remedy
     */
    public static PrivateKey read(Path file) throws IOException {
        PKCS8EncodedKeySpec key = encodedKey(file);
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(key);
            } catch (InvalidKeySpecException e) {
                // The key is for another algorithm.
            } catch (GeneralSecurityException e) {
                throw new IOException(file + ": " + e.getMessage(), e);
            }
        }
        throw new IOException(file + " contains an unsupported key; use one of " + String.join(", ", ALGORITHMS));
    }

    private static PKCS8EncodedKeySpec encodedKey(Path file) throws IOException {
        String text = new String(Pem.read(file), StandardCharsets.ISO_8859_1);
        try (PemReader reader = new PemReader(new StringReader(text))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                if (block.getType().equals("PRIVATE KEY")) {
                    return new PKCS8EncodedKeySpec(block.getContent());
                }
            }
        } catch (IOException | DecoderException e) {
            throw new IOException(file + " is not valid PEM: " + e.getMessage(), e);
        }
        throw new IOException(file + " holds no unencrypted PKCS#8 key ('-----BEGIN PRIVATE KEY-----')"
                + (text.contains("PRIVATE KEY") ? "; convert it: openssl pkcs8 -topk8 -nocrypt -in " + file : ""));
    }
}
