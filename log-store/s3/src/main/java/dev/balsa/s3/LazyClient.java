package dev.balsa.s3;

import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.log.io.ObjectStoreProvider.Settings;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Builds the SDK's client on first use, because finding the region may need the network. Thread-safe. */
final class LazyClient implements AutoCloseable {
    private final Settings settings;
    private volatile @Nullable S3Client client;
    private volatile @Nullable DefaultCredentialsProvider credentials;

    LazyClient(Settings settings) {
        this.settings = settings;
    }

    synchronized S3Client get() throws ObjectStoreException {
        S3Client built = client;
        if (built == null) {
            built = build(region());
            client = built;
        }
        return built;
    }

    private S3Client build(Region region) {
        DefaultCredentialsProvider chain = DefaultCredentialsProvider.builder().build();
        credentials = chain;
        S3ClientBuilder builder = S3Client.builder()
                .region(region)
                .credentialsProvider(() -> resolve(chain))
                .forcePathStyle(settings.isPathStyle())
                // Some servers store the framing of the default checksums as part of the object.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                // HttpURLConnection drops the error code of an upload that is rejected before its body.
                .serviceConfiguration(service -> service.expectContinueEnabled(false))
                .overrideConfiguration(options -> options.retryStrategy(RetryMode.STANDARD))
                // TimedRequest limits reads and writes.
                .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(Duration.ZERO));
        if (!settings.endpoint().isEmpty()) {
            builder.endpointOverride(URI.create(settings.endpoint()));
        }
        return builder.build();
    }

    /** Drops the SDK's message, which can quote a credentials file or the output of a credential process. */
    private static AwsCredentials resolve(AwsCredentialsProvider chain) {
        try {
            return chain.resolveCredentials();
        } catch (SdkException e) {
            throw new UncheckedIOException(
                    new ObjectStoreException(
                            Kind.MISCONFIGURED,
                            "the broker found no credentials for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check its AWS profile or IAM role"));
        }
    }

    private Region region() throws ObjectStoreException {
        if (!settings.region().isEmpty()) {
            return Region.of(settings.region());
        }
        if (!settings.endpoint().isEmpty()) {
            return SdkSystemSetting.AWS_REGION
                    .getStringValue()
                    .filter(name -> !name.isBlank())
                    .map(Region::of)
                    .orElse(Region.US_EAST_1);
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (SdkException e) {
            throw new ObjectStoreException(
                    Kind.MISCONFIGURED, "the region of " + settings.url() + " is unknown; set object.store.s3.region");
        }
    }

    /** Does not wait for a request in flight. */
    @Override
    public void close() {
        Optional.ofNullable(client).ifPresent(S3Client::close);
        Optional.ofNullable(credentials).ifPresent(DefaultCredentialsProvider::close);
    }
}
