package io.murmur.node.backup;

import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Client of S3 with the user's AWS settings. Turns each failure into one line that says what to do, and has no secret. */
final class BucketClient {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** Ends an upload that the store no longer reads: sockets have no timeout for writing. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(10);

    private final String bucket;
    private final S3Client s3;

    /** @throws IOException when there are no credentials, or the settings are wrong */
    BucketClient(String bucket) throws IOException {
        this.bucket = bucket;
        DefaultCredentialsProvider credentials = credentials();
        S3EndpointProvider endpoints = S3EndpointProvider.defaultProvider();
        try {
            this.s3 = S3Client.builder()
                    .credentialsProvider(credentials)
                    .region(region())
                    .httpClientBuilder(UrlConnectionHttpClient.builder().connectionTimeout(CONNECT_TIMEOUT))
                    .overrideConfiguration(settings -> settings.apiCallAttemptTimeout(REQUEST_TIMEOUT))
                    // Stores other than Amazon's seldom have a host name for each bucket.
                    .endpointProvider(asked -> endpoints.resolveEndpoint(asked.toBuilder()
                            .forcePathStyle(asked.endpoint() != null)
                            .build()))
                    // Many of them know neither bodies in chunks nor the newer checksums. Uploads have a Content-MD5.
                    .serviceConfiguration(
                            settings -> settings.chunkedEncodingEnabled(false).expectContinueEnabled(false))
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    // They ask for a Content-MD5 also when several objects are deleted at once.
                    .addPlugin(LegacyMd5Plugin.create())
                    .build();
        } catch (RuntimeException e) {
            throw new IOException(
                    "the settings for S3 are wrong (" + e.getMessage()
                            + "); check ~/.aws/config, and that AWS_ENDPOINT_URL is like https://host:port",
                    e);
        }
    }

    private static DefaultCredentialsProvider credentials() throws IOException {
        try {
            DefaultCredentialsProvider credentials =
                    DefaultCredentialsProvider.builder().build();
            credentials.resolveCredentials();
            return credentials;
        } catch (RuntimeException e) {
            // The library's message is a page long, and may quote the output of a credential_process.
            throw new IOException(
                    "no usable credentials for S3 were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE",
                    e);
        }
    }

    /** Returns the region as the AWS command line finds it. The library knows neither AWS_DEFAULT_REGION nor a default. */
    private static Region region() {
        String byDefault = System.getenv("AWS_DEFAULT_REGION");
        if (Strings.isNullOrEmpty(System.getenv("AWS_REGION")) && !Strings.isNullOrEmpty(byDefault)) {
            return Region.of(byDefault);
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (SdkClientException e) {
            return Region.US_EAST_1;
        }
    }

    /**
     * Returns the answer to a request. The library repeats a request that fails on the way.
     *
     * @param verb what the request does to the object, as "read"
     * @throws NoSuchFileException when there is no such object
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
            throw new BackupStore.Unavailable(failed + explain(e, code), e);
        } catch (SdkException e) {
            Throwable cause = Throwables.getRootCause(e);
            String why = (cause instanceof UnknownHostException ? "unknown host " : "") + cause.getMessage();
            throw new BackupStore.Unavailable(
                    failed + "the request to " + endpoint() + " failed (" + why
                            + "); check AWS_ENDPOINT_URL and the network",
                    e);
        } catch (IllegalArgumentException e) {
            // The message may quote a header with the session's token.
            throw new BackupStore.Unavailable(
                    failed + "the bucket's name or the credentials have characters that are not allowed; check them",
                    e);
        }
    }

    private String explain(S3Exception refusal, String code) {
        return switch (code) {
            case "NoSuchBucket" ->
                "there is no bucket '" + bucket + "' at " + endpoint() + "; create it, or correct its name";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
                endpoint() + " refused the credentials (" + code
                        + "); check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or AWS_PROFILE";
            case "AccessDenied", "HTTP 403" ->
                endpoint() + " denied access (" + code + "); check the credentials, and their rights for this bucket";
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                "the bucket is not in region " + s3.serviceClientConfiguration().region() + " (" + code
                        + "); set AWS_REGION to "
                        + refusal.awsErrorDetails()
                                .sdkHttpResponse()
                                .firstMatchingHeader("x-amz-bucket-region")
                                .orElse("its region");
            default ->
                endpoint() + " answered " + code + " ("
                        + Objects.requireNonNullElse(refusal.awsErrorDetails().errorMessage(), "no reason")
                        + "); check that it is a store of S3, and look at its log";
        };
    }

    private String endpoint() {
        return s3.serviceClientConfiguration()
                .endpointOverride()
                .map(url -> url.getScheme() + "://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort()))
                .orElse("Amazon S3 in " + s3.serviceClientConfiguration().region());
    }
}
