package io.murmur.guides;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** The variables and types that all samples may use without declaring them. Each sample gets a new instance. */
@Page.Imports({
    "io.murmur.client.*",
    "java.net.URI",
    "java.nio.file.*",
    "java.time.*",
    "java.util.*",
    "java.util.concurrent.*",
    "java.util.stream.*"
})
public class Page {

    /** The imports that the samples of a page omit. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Imports {
        String[] value();
    }

    public record User(String id, String name) {}

    public final MurmurClient client = closeLater(GuideSamplesTest.node().client());
    public final Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());

    /** Closes a resource after the sample has run. */
    static <T extends AutoCloseable> T closeLater(T resource) {
        GuideSamplesTest.RESOURCES.push(resource);
        return resource;
    }

    /** Checks the effects of a sample that has run. */
    protected void verify() {}
}
