package io.murmur.cli.backup;

import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.HttpStatusFamily;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An S3 client that uses the user's AWS settings. Converts failures to one-line messages that suggest a fix and contain
 * no secrets.
 */
final class BucketClient {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** Aborts stalled uploads, since sockets have no write timeout. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(10);

    /** With the SDK's exponential backoff, these take about half a minute. */
    private static final int ATTEMPTS = 10;

    private static final int ATTEMPTS_OF_FIRST_REQUEST = 3;

    private final String bucket;
    private final S3Client s3;

    /**
     * Creates a client for one bucket.
     *
     * @throws IOException if no AWS credentials are found, or the AWS settings are invalid
     */
    BucketClient(String bucket) throws IOException {
        this.bucket = bucket;
        DefaultCredentialsProvider credentials = credentials();
        S3EndpointProvider endpoints = S3EndpointProvider.defaultProvider();
        UrlConnectionHttpClient.Builder http = httpClient();
        try {
            this.s3 = S3Client.builder()
                    .credentialsProvider(credentials)
                    .region(region())
                    .httpClientBuilder(http)
                    .overrideConfiguration(settings -> settings.apiCallAttemptTimeout(REQUEST_TIMEOUT)
                            .retryStrategy(retries(SdkSystemSetting.AWS_MAX_ATTEMPTS
                                    .getIntegerValue()
                                    .orElse(ATTEMPTS))))
                    // S3-compatible services rarely support virtual-hosted bucket names.
                    .endpointProvider(parameters -> endpoints.resolveEndpoint(parameters.toBuilder()
                            .forcePathStyle(parameters.endpoint() != null)
                            .build()))
                    // Many S3-compatible services support neither chunked encoding nor the newer checksums. Uploads
                    // send Content-MD5 instead.
                    .serviceConfiguration(
                            settings -> settings.chunkedEncodingEnabled(false).expectContinueEnabled(false))
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    // Such services also require Content-MD5 for batch deletes.
                    .addPlugin(LegacyMd5Plugin.create())
                    .build();
        } catch (RuntimeException e) {
            throw new IOException(
                    "invalid S3 settings (" + e.getMessage()
                            + "); check ~/.aws/config, and that AWS_ENDPOINT_URL has the form https://host:port",
                    e);
        }
    }

    private static RetryStrategy retries(int attempts) {
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(attempts)
                .circuitBreakerEnabled(false)
                .build();
    }

    /** Trusts the CAs in AWS_CA_BUNDLE, as the AWS CLI does. The SDK ignores that variable. */
    private static UrlConnectionHttpClient.Builder httpClient() throws IOException {
        UrlConnectionHttpClient.Builder http = UrlConnectionHttpClient.builder().connectionTimeout(CONNECT_TIMEOUT);
        String bundle = System.getenv("AWS_CA_BUNDLE");
        if (!Strings.isNullOrEmpty(bundle)) {
            TrustManager trust = Tls.trustManager(Pem.certificates(Path.of(bundle)));
            http.tlsTrustManagersProvider(() -> new TrustManager[] {trust});
        }
        return http;
    }

    /** Lists a prefix with few attempts, so that wrong settings fail quickly. A server error does not fail it. */
    void checkAccess(String prefix) throws IOException {
        SdkPlugin impatient = client ->
                client.overrideConfiguration(settings -> settings.retryStrategy(retries(ATTEMPTS_OF_FIRST_REQUEST)));
        try {
            call(
                    "list",
                    prefix,
                    s3 -> s3.listObjectsV2(list -> list.bucket(bucket)
                            .prefix(prefix)
                            .maxKeys(1)
                            .overrideConfiguration(request -> request.addPlugin(impatient))));
        } catch (StoreUnavailableException e) {
            if (!e.isOutage() || !(e.getCause() instanceof S3Exception)) {
                throw e;
            }
        }
    }

    private static DefaultCredentialsProvider credentials() throws IOException {
        try {
            DefaultCredentialsProvider credentials =
                    DefaultCredentialsProvider.builder().build();
            credentials.resolveCredentials();
            return credentials;
        } catch (RuntimeException e) {
            // Omit the SDK's message: it is very long, and may quote the output of a credential_process.
            throw new IOException(
                    "no usable credentials for S3 were found; set AWS_ACCESS_KEY_ID and"
                            + " AWS_SECRET_ACCESS_KEY, or AWS_PROFILE. An SSO profile needs 'aws sso login'",
                    e);
        }
    }

    /** Resolves the region as the AWS CLI does. The SDK ignores AWS_DEFAULT_REGION and has no default region. */
    private static Region region() {
        String defaultRegion = System.getenv("AWS_DEFAULT_REGION");
        if (Strings.isNullOrEmpty(System.getenv("AWS_REGION")) && !Strings.isNullOrEmpty(defaultRegion)) {
            return Region.of(defaultRegion);
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (SdkClientException e) {
            return Region.US_EAST_1;
        }
    }

    /**
     * Executes a request and returns its response. The SDK retries transient failures.
     *
     * @param verb describes the request in error messages, for example "read"
     * @throws NoSuchFileException if the object does not exist
     */
    <T> T call(String verb, String key, Function<S3Client, T> request) throws IOException {
        String url = "s3://" + bucket + "/" + key;
        String failed = "cannot " + verb + " " + url + ": ";
        try {
            return request.apply(s3);
        } catch (S3Exception e) {
            String code = Objects.requireNonNullElse(e.awsErrorDetails().errorCode(), "HTTP " + e.statusCode());
            if (code.equals("NoSuchKey")) {
                throw new NoSuchFileException(url, null, "there is no such object");
            }
            throw new StoreUnavailableException(
                    failed + explain(e, code),
                    e,
                    HttpStatusFamily.of(e.statusCode()) == HttpStatusFamily.SERVER_ERROR
                            || e.isThrottlingException()
                            || code.equals("RequestTimeout"));
        } catch (SdkException e) {
            Throwable cause = Throwables.getRootCause(e);
            String reason = (cause instanceof UnknownHostException ? "unknown host " : "") + cause.getMessage();
            throw new StoreUnavailableException(
                    failed + "the request to " + endpoint() + " failed (" + reason
                            + "); check AWS_ENDPOINT_URL, AWS_CA_BUNDLE and the network",
                    e,
                    true);
        } catch (IllegalArgumentException e) {
            // Omit the exception's message: it may quote a header that contains the session token.
            throw new StoreUnavailableException(
                    failed + "the bucket's name or the credentials have characters that are not allowed; check them",
                    e,
                    false);
        }
    }

    private String explain(S3Exception error, String code) {
        String reason = Objects.requireNonNullElse(error.awsErrorDetails().errorMessage(), "no reason");
        return switch (code) {
            case "InvalidObjectState" ->
                "it is in an archive such as Glacier; restore it there first, and exempt this prefix from the lifecycle rule";
            case "NoSuchBucket" ->
                "there is no bucket '" + bucket + "' at " + endpoint() + "; create it, or correct its name";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
                endpoint() + " rejected the credentials (" + code
                        + "); check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or AWS_PROFILE";
            case "AccessDenied", "HTTP 403" ->
                endpoint() + " denied access (" + code + ": " + reason
                        + "); check the credentials, and their permissions for this bucket";
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                "the bucket is not in region " + s3.serviceClientConfiguration().region() + " (" + code
                        + "); set AWS_REGION to "
                        + error.awsErrorDetails()
                                .sdkHttpResponse()
                                .firstMatchingHeader("x-amz-bucket-region")
                                .orElse("its region");
            default ->
                endpoint() + " returned " + code + " (" + reason
                        + "); check that it is an S3-compatible service, and see its log";
        };
    }

    private String endpoint() {
        return s3.serviceClientConfiguration()
                .endpointOverride()
                .map(url -> url.getScheme() + "://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort()))
                .orElse("Amazon S3 in " + s3.serviceClientConfiguration().region());
    }
}
