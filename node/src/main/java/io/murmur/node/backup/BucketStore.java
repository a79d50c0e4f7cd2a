package io.murmur.node.backup;

import com.google.common.collect.Lists;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.DeleteObjectsResponse;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Error;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Objects with the files of backups, under one prefix in a bucket of S3. Large objects travel in parts, so a broken connection costs one part. */
final class BucketStore implements BackupStore {

    static final int PART_BYTES = 8 << 20;

    private static final Pattern URL = Pattern.compile("[sS]3://([\\w.-]+)(?:/+(.*?))?/*");
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /** The most that S3 takes in one request. */
    private static final int DELETED_AT_ONCE = 1000;

    private final BucketClient client;
    private final String bucket;

    /** Empty, or ends with a slash. */
    private final String prefix;

    private BucketStore(String bucket, String prefix) throws IOException {
        this.client = new BucketClient(bucket);
        this.bucket = bucket;
        this.prefix = prefix;
    }

    /** Returns the store at {@code s3://bucket/prefix}. Throws when the bucket cannot be listed: before a backup pauses the nodes. */
    static BackupStore open(String url) throws IOException {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            // Not quoted: it may have a password.
            throw new IOException("a bucket's URL is s3://BUCKET/PREFIX, without a host or credentials;"
                    + " set those by AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        String path = parts.group(2);
        BucketStore store = new BucketStore(parts.group(1), path == null || path.isEmpty() ? "" : path + "/");
        store.client.call(
                "list",
                store.prefix,
                s3 -> s3.listObjectsV2(
                        list -> list.bucket(store.bucket).prefix(store.prefix).maxKeys(1)));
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
                // Some tools make an object for the folder itself.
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

    /** Compares only the size: the name has the checksum, and a comparison of the bytes would download all tables for each backup. */
    @Override
    public boolean has(String name, SavedFile file) throws IOException {
        return size(prefix + name) == file.bytes();
    }

    /** Returns the size of an object; -1 when there is none. Asks by a listing, since a refused HEAD has no body that says why. */
    private long size(String key) throws IOException {
        return client
                .call(
                        "list",
                        key,
                        s3 -> s3.listObjectsV2(
                                list -> list.bucket(bucket).prefix(key).maxKeys(1)))
                .contents()
                .stream()
                .filter(object -> object.key().equals(key))
                .mapToLong(S3Object::size)
                .findFirst()
                .orElse(-1);
    }

    @Override
    public void read(String name, OutputStream to) throws IOException {
        long place = 0;
        byte[] part;
        do {
            long from = place;
            part = client.call("read", prefix + name, s3 -> readPart(s3, prefix + name, from));
            to.write(part);
            place += part.length;
        } while (part.length == PART_BYTES);
    }

    /** Returns the part that begins at a place; empty at the end of the object. */
    private byte[] readPart(S3Client s3, String key, long from) {
        try {
            return s3.getObject(
                    get -> get.bucket(bucket).key(key).range("bytes=" + from + "-" + (from + PART_BYTES - 1)),
                    BucketStore::wholeBody);
        } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                return new byte[0];
            }
            throw e;
        }
    }

    /** Returns the body of an answer. Has the request repeated when the body ends early, which would look like a damaged object. */
    private static byte[] wholeBody(GetObjectResponse answer, AbortableInputStream body) {
        try {
            byte[] bytes = body.readAllBytes();
            if (answer.contentLength() != null && bytes.length != answer.contentLength()) {
                throw new IOException("the answer ended early");
            }
            return bytes;
        } catch (IOException e) {
            throw RetryableException.create("a part of an object did not come", e);
        }
    }

    @Override
    public void makeLocal(String name, Path at) throws IOException {
        try (OutputStream out = Files.newOutputStream(at)) {
            read(name, out);
        } catch (Unavailable | NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    "cannot download " + locate(name) + " to " + at + " (" + e.getMessage()
                            + "); choose a folder with room for the whole backup by --temp-folder",
                    e);
        }
    }

    @Override
    public Draft create(String name, long bytes) {
        return new BucketUpload(client, bucket, prefix + name, bytes);
    }

    @Override
    public void delete(List<String> names) throws IOException {
        for (List<String> batch : Lists.partition(names, DELETED_AT_ONCE)) {
            List<ObjectIdentifier> objects = batch.stream()
                    .map(name -> ObjectIdentifier.builder().key(prefix + name).build())
                    .toList();
            DeleteObjectsResponse answer = client.call(
                    "delete",
                    prefix + batch.getFirst(),
                    s3 -> s3.deleteObjects(request -> request.bucket(bucket)
                            .delete(delete -> delete.objects(objects).quiet(true))));
            // The request succeeds also when objects are refused.
            for (S3Error refusal : answer.errors()) {
                if (!"NoSuchKey".equals(refusal.code())) {
                    throw new IOException("cannot delete s3://" + bucket + "/" + refusal.key() + ": the store answered "
                            + refusal.code() + "; check the rights for this bucket");
                }
            }
        }
    }

    /**
     * Takes the folder over. A bucket has no lock that ends with its process, so the process that came last wins: each writes a random id to the object {@code lock}, and
     * stops when it reads another. A process that has just read its own id still writes one more file, however long that takes.
     */
    @Override
    public Lock lock(String folder) throws IOException {
        String name = folder + "/lock";
        byte[] id = UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8);
        write(name, id);
        return new Lock() {
            @Override
            public void check() throws IOException {
                if (!Arrays.equals(read(name), id)) {
                    throw new TakenOverException(locate(folder));
                }
            }
        };
    }
}
