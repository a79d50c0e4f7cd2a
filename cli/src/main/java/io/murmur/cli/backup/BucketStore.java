package io.murmur.cli.backup;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.HttpStatusFamily;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.DeleteObjectsResponse;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Error;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.StorageClass;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Stores backup files as objects under one prefix in an S3 bucket. Large objects are transferred in parts, so only one
 * part is repeated after a connection failure.
 */
final class BucketStore implements BackupStore {

    static final int PART_BYTES = 8 << 20;

    private static final Pattern URL = Pattern.compile("[sS]3://([\\w.-]+)(?:/+(.*?))?/*");
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /** Maximum number of objects that S3 deletes in one request. */
    private static final int MAX_DELETE_BATCH = 1000;

    private final BucketClient client;
    private final String bucket;
    private final Map<String, Lock> locks = new ConcurrentHashMap<>();

    /** The object key prefix, which is empty or ends with a slash. */
    private final String prefix;

    private BucketStore(String bucket, String prefix) throws IOException {
        this.client = new BucketClient(bucket);
        this.bucket = bucket;
        this.prefix = prefix;
    }

    /**
     * Opens the store at {@code s3://bucket/prefix}. Lists the bucket, so that access errors surface before a backup
     * pauses the nodes.
     */
    static BackupStore open(String url) throws IOException {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            // Do not include the URL in the message: it may contain a password.
            throw new IOException("a bucket URL must be s3://BUCKET/PREFIX, without a host or credentials;"
                    + " set those with AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        String path = parts.group(2);
        BucketStore store = new BucketStore(parts.group(1), path == null || path.isEmpty() ? "" : path + "/");
        store.client.checkAccess(store.prefix);
        return store;
    }

    @Override
    public String locate(String name) {
        return "s3://" + bucket + "/" + prefix + name;
    }

    @Override
    public List<String> list(String folder) throws IOException {
        return pages(folder).stream()
                .flatMap(page -> Stream.concat(
                        page.contents().stream().map(S3Object::key),
                        page.commonPrefixes().stream().map(CommonPrefix::prefix)))
                .map(key -> nameIn(folder, key))
                // Some tools create an object for the directory itself.
                .filter(name -> !name.isEmpty())
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public SortedMap<String, Long> sizes(String folder) throws IOException {
        SortedMap<String, Long> sizes = new TreeMap<>();
        for (ListObjectsV2Response page : pages(folder)) {
            page.contents().forEach(object -> sizes.put(nameIn(folder, object.key()), object.size()));
        }
        sizes.remove("");
        return sizes;
    }

    private List<ListObjectsV2Response> pages(String folder) throws IOException {
        String start = prefix + folder + "/";
        return client.call(
                "list",
                start,
                s3 -> s3
                        .listObjectsV2Paginator(
                                list -> list.bucket(bucket).prefix(start).delimiter("/"))
                        .stream()
                        .toList());
    }

    private String nameIn(String folder, String key) {
        return key.substring((prefix + folder + "/").length()).replace("/", "");
    }

    @Override
    public boolean isLocal() {
        return false;
    }

    @Override
    public long size(String name) throws IOException {
        return find(name).map(S3Object::size).orElse(-1L);
    }

    /** Uses a list request, because a HEAD request needs the permission to read, and its failure has no details. */
    private Optional<S3Object> find(String name) throws IOException {
        String key = prefix + name;
        return client
                .call(
                        "list",
                        key,
                        s3 -> s3.listObjectsV2(
                                list -> list.bucket(bucket).prefix(key).maxKeys(1)))
                .contents()
                .stream()
                .filter(object -> object.key().equals(key))
                .findFirst();
    }

    /** Reads one byte. An object that was restored from an archive does not count, because that copy expires. */
    @Override
    public boolean isReadable(String name) throws IOException {
        String key = prefix + name;
        return client.call("read", key, s3 -> {
            try {
                StorageClass storage = s3.getObjectAsBytes(
                                get -> get.bucket(bucket).key(key).range("bytes=0-0"))
                        .response()
                        .storageClass();
                return storage != StorageClass.GLACIER && storage != StorageClass.DEEP_ARCHIVE;
            } catch (S3Exception e) {
                if (HttpStatusFamily.of(e.statusCode()) == HttpStatusFamily.CLIENT_ERROR) {
                    return false;
                }
                throw e;
            }
        });
    }

    @Override
    public InputStream newInputStream(String name) {
        String key = prefix + name;
        return new BlockInputStream() {
            private ByteBuffer part = ByteBuffer.allocate(0);
            private long nextOffset;
            private boolean hasMoreParts = true;

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                if (!part.hasRemaining() && hasMoreParts) {
                    part = ByteBuffer.wrap(client.call("read", key, s3 -> readPart(s3, key, nextOffset)));
                    nextOffset += part.remaining();
                    hasMoreParts = part.remaining() == PART_BYTES;
                }
                int count = Math.min(length, part.remaining());
                part.get(into, offset, count);
                return count == 0 && length > 0 ? -1 : count;
            }
        };
    }

    /** Returns the part at a byte offset, or an empty array at the end of the object. */
    private byte[] readPart(S3Client s3, String key, long from) {
        try {
            return s3.getObject(
                    get -> get.bucket(bucket).key(key).range("bytes=" + from + "-" + (from + PART_BYTES - 1)),
                    BucketStore::readFullBody);
        } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                return new byte[0];
            }
            throw e;
        }
    }

    /** Reads a response body. Triggers a retry if it is truncated, so that it is not mistaken for a damaged object. */
    private static byte[] readFullBody(GetObjectResponse response, AbortableInputStream body) {
        try {
            byte[] bytes = body.readAllBytes();
            if (response.contentLength() != null && bytes.length != response.contentLength()) {
                throw new IOException("the response was truncated");
            }
            return bytes;
        } catch (IOException e) {
            throw RetryableException.create("failed to download part of an object", e);
        }
    }

    @Override
    public PendingFile create(String name, long bytes) {
        return new BucketUpload(client, bucket, prefix + name, bytes);
    }

    @Override
    public void delete(List<String> names) throws IOException {
        for (List<String> batch : Lists.partition(names, MAX_DELETE_BATCH)) {
            List<ObjectIdentifier> objects = batch.stream()
                    .map(name -> ObjectIdentifier.builder().key(prefix + name).build())
                    .toList();
            DeleteObjectsResponse response = client.call(
                    "delete",
                    prefix + batch.getFirst(),
                    s3 -> s3.deleteObjects(request -> request.bucket(bucket)
                            .delete(delete -> delete.objects(objects).quiet(true))));
            // The request succeeds even if some objects were not deleted.
            for (S3Error error : response.errors()) {
                if (!"NoSuchKey".equals(error.code())) {
                    throw new IOException("cannot delete s3://" + bucket + "/" + error.key() + ": the service returned "
                            + error.code() + "; check the permissions for this bucket");
                }
            }
        }
    }

    /**
     * Takes the directory's lock from any previous holder. S3 has no lock that is released when a process dies, so the
     * latest process wins: each writes a random id to the object {@code lock}, and stops when its ETag changes.
     * The previous holder may still write one more file, after an unbounded delay.
     */
    @Override
    public Lock lock(String folder) throws IOException {
        Lock earlier = locks.get(folder);
        if (earlier != null) {
            // A process that resumes after an outage must not displace its successor.
            earlier.check();
            return earlier;
        }
        Lock taken = takeLock(folder);
        locks.put(folder, taken);
        return taken;
    }

    private Lock takeLock(String folder) throws IOException {
        String name = folder + "/lock";
        byte[] id = UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8);
        String tag = client.call(
                        "write",
                        prefix + name,
                        s3 -> s3.putObject(
                                put -> put.bucket(bucket).key(prefix + name).contentMD5(Md5Utils.md5AsBase64(id)),
                                RequestBody.fromBytes(id)))
                .eTag();
        return new Lock() {
            @Override
            public void check() throws IOException {
                if (find(name)
                        .filter(lock -> unquoted(lock.eTag()).equals(unquoted(tag)))
                        .isEmpty()) {
                    throw new TakenOverException(locate(folder));
                }
            }
        };
    }

    private static String unquoted(String tag) {
        return tag.replace("\"", "");
    }
}
