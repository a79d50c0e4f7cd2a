package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.spring.serializer.Serializers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;

/** One version of an application, which has its own class {@code Product}. */
public record ApplicationVersion(ClassLoader classes) {

    /** Compiles source code that may use {@code java.util} and {@code java.io}. */
    public static ApplicationVersion compile(Path parent, String source) {
        try {
            Path folder = Files.createTempDirectory(parent, "version");
            Path file = Files.writeString(
                    folder.resolve("Product.java"), "import java.io.*; import java.util.*; " + source);
            assertThat(ToolProvider.getSystemJavaCompiler()
                            .run(null, null, null, "-proc:none", "-cp", folder.toString(), file.toString()))
                    .isZero();
            return new ApplicationVersion(
                    new URLClassLoader(new URL[] {folder.toUri().toURL()}, ApplicationVersion.class.getClassLoader()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Compiles a version in which {@code Product} is a record. */
    public static ApplicationVersion withRecord(Path parent, String components) {
        return compile(parent, "public record Product(" + components + ") implements Serializable {}");
    }

    /** Calls the only public constructor of {@code Product}. */
    public Object product(Object... arguments) {
        try {
            return classes.loadClass("Product").getConstructors()[0].newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(e);
        }
    }

    public Serializers serializers() {
        return new Serializers(classes, List.of("*"), name -> null);
    }
}
