package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
@ExtendWith(TestBucket.Extension.class)
@Tag("slow")
class BucketStoreTest {

    @ParameterizedTest
    @ValueSource(ints = {0, BucketStore.PART_BYTES, BucketStore.PART_BYTES + 1})
    void fileIsVisibleOnlyAfterFinish(int size, TestBucket bucket) throws IOException {
        BackupStore store = BucketStore.open(bucket.url("shop"));
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);

        try (BackupStore.PendingFile pending = store.create("tables/a", size)) {
            pending.append(Arrays.copyOfRange(bytes, 0, size / 3));
            pending.append(Arrays.copyOfRange(bytes, size / 3, size));
            assertThat(store.list("tables")).isEmpty();
            pending.finish();
        }

        assertThat(Arrays.mismatch(store.read("tables/a"), bytes)).isEqualTo(-1);
        assertThat(store.size("tables/a")).isEqualTo(size);
        assertThat(store.size("tables/")).isEqualTo(-1);
        assertThat(store.sizes("tables")).isEqualTo(Map.of("a", (long) size));
        store.delete(List.of("tables/a", "tables/never"));
        assertThat(store.sizes("tables")).isEmpty();
    }

    @Test
    void acceptsUpperCaseUrlScheme(TestBucket bucket) {
        assertThatThrownBy(() -> BackupRepository.at(bucket.url("shop").replace("s3:", "S3:"), null)
                        .read(null))
                .hasMessage("there is no backup in " + bucket.url("shop/"));
        assertThatThrownBy(() -> BackupRepository.at("HTTPS://host/shop", null))
                .hasMessageContaining("unsupported URL scheme");
    }

    @Test
    void abortedUploadLeavesNoParts(TestBucket bucket) throws IOException {
        try (BackupStore.PendingFile pending =
                BucketStore.open(bucket.url("")).create("a", BucketStore.PART_BYTES + 1)) {
            pending.append(new byte[BucketStore.PART_BYTES + 1]);
            assertThat(bucket.unfinishedUploads()).isOne();
        }

        assertThat(bucket.unfinishedUploads()).isZero();
        assertThat(bucket.keys("")).isEmpty();
    }

    @Test
    void listsOnlyDirectChildren(TestBucket bucket) throws IOException {
        for (String key : List.of("a/b/c/2", "a/b/c/1/x", "a/b/c/1/y", "a/b/cd/3", "a/bc/c/4")) {
            bucket.put(key, new byte[1]);
        }

        assertThat(BucketStore.open(bucket.url("a/b")).list("c")).containsExactly("1", "2");
        assertThat(BucketStore.open(bucket.url("a/b/")).list("c")).containsExactly("1", "2");
        assertThat(BucketStore.open(bucket.url("")).list("a")).containsExactly("b", "bc");
    }

    @Test
    void latestProcessTakesOverLock(TestBucket bucket) throws IOException {
        try (BackupStore.Lock first = BucketStore.open(bucket.url("")).lock("changes")) {
            first.check();
            try (BackupStore.Lock second = BucketStore.open(bucket.url("")).lock("changes")) {
                second.check();
                assertThatThrownBy(first::check)
                        .hasMessageContaining(
                                "another backup command has started to write to " + bucket.url("changes"));
            }
        }
    }

    @Test
    void doesNotReportTruncatedDownloadAsCorruption(TestBucket bucket) throws IOException {
        HttpServer breaking = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        String file = new ChangeSegment(
                        new ChangeArchive(BucketStore.open(bucket.url("")), "changes", "cache"),
                        1,
                        Instant.EPOCH,
                        Instant.EPOCH,
                        true)
                .file();
        byte[] listing = ("<ListBucketResult><Contents><Key>" + file + "</Key></Contents></ListBucketResult>")
                .getBytes(StandardCharsets.UTF_8);
        breaking.createContext("/", exchange -> {
            boolean isDownload = exchange.getRequestURI().getQuery() == null;
            exchange.sendResponseHeaders(200, listing.length + (isDownload ? 1 : 0));
            exchange.getResponseBody().write(listing);
            exchange.getResponseBody().flush();
            exchange.close();
        });
        breaking.start();
        try {
            bucket.set(
                    "aws.endpointUrlS3",
                    "http://localhost:" + breaking.getAddress().getPort());
            ChangeArchive archive = new ChangeArchive(BucketStore.open(bucket.url("")), "changes", "cache");

            assertThatThrownBy(archive::faults).hasMessageStartingWith("cannot read " + bucket.url(file));
        } finally {
            breaking.stop(0);
        }
    }

    @Test
    void displacedProcessDoesNotTakeTheLockBack(TestBucket bucket) throws IOException {
        BackupStore first = BucketStore.open(bucket.url(""));
        first.lock("changes").close();

        try (BackupStore.Lock second = BucketStore.open(bucket.url("")).lock("changes")) {
            assertThatThrownBy(() -> first.lock("changes")).isInstanceOf(TakenOverException.class);
            second.check();
        }
    }
}
