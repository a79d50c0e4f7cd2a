package io.murmur.cli.backup;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Uploads one object to S3, with a single request if it is small and a multipart upload otherwise. Buffers one part in
 * memory and uses no disk space.
 */
final class BucketUpload implements BackupStore.PendingFile {

    /** Maximum number of parts that S3 allows in a multipart upload. */
    private static final int MAX_PARTS = 10_000;

    private final BucketClient client;
    private final String bucket;
    private final String key;
    private final int partBytes;
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
    private final List<CompletedPart> sent = new ArrayList<>();

    /** Id of the multipart upload, while one is open. */
    private @Nullable String uploadId;

    BucketUpload(BucketClient client, String bucket, String key, long bytes) {
        this.client = client;
        this.bucket = bucket;
        this.key = key;
        this.partBytes = Math.toIntExact(Math.max(BucketStore.PART_BYTES, Math.ceilDiv(bytes, MAX_PARTS)));
    }

    /**
     * Buffers data and uploads each full part. All parts except the last have the same size, as some services require.
     */
    @Override
    public void append(byte[] bytes) throws IOException {
        int offset = 0;
        while (offset < bytes.length) {
            if (unsent.size() == partBytes) {
                sendPart();
            }
            int length = Math.min(bytes.length - offset, partBytes - unsent.size());
            unsent.write(bytes, offset, length);
            offset += length;
        }
    }

    private void sendPart() throws IOException {
        if (uploadId == null) {
            uploadId = client.call(
                            "write",
                            key,
                            s3 -> s3.createMultipartUpload(
                                    create -> create.bucket(bucket).key(key)))
                    .uploadId();
        }
        byte[] bytes = unsent.toByteArray();
        int number = sent.size() + 1;
        String tag = client.call(
                        "write",
                        key,
                        s3 -> s3.uploadPart(
                                part -> part.bucket(bucket)
                                        .key(key)
                                        .uploadId(uploadId)
                                        .partNumber(number)
                                        .contentMD5(Md5Utils.md5AsBase64(bytes)),
                                RequestBody.fromBytes(bytes)))
                .eTag();
        sent.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        unsent.reset();
    }

    @Override
    public void finish() throws IOException {
        if (uploadId == null) {
            byte[] bytes = unsent.toByteArray();
            client.call(
                    "write",
                    key,
                    s3 -> s3.putObject(
                            put -> put.bucket(bucket).key(key).contentMD5(Md5Utils.md5AsBase64(bytes)),
                            RequestBody.fromBytes(bytes)));
            return;
        }
        sendPart();
        client.call(
                "write",
                key,
                s3 -> s3.completeMultipartUpload(complete ->
                        complete.bucket(bucket).key(key).uploadId(uploadId).multipartUpload(all -> all.parts(sent))));
        uploadId = null;
    }

    /** Discards the parts of an unfinished upload, which the store would keep and charge for. */
    @Override
    public void close() throws IOException {
        if (uploadId != null) {
            client.call(
                    "abort the upload of",
                    key,
                    s3 -> s3.abortMultipartUpload(
                            abort -> abort.bucket(bucket).key(key).uploadId(uploadId)));
            uploadId = null;
        }
    }
}
