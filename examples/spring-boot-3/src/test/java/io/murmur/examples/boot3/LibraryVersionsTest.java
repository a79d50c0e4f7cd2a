package io.murmur.examples.boot3;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.testsupport.EmbeddedMurmur;
import io.netty.util.Version;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.asm.ClassReader;
import org.springframework.asm.Type;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Verifies that Murmur works with the Netty and Jackson versions that Spring Boot 3.5 selects. */
class LibraryVersionsTest {

    private static final Pattern LIBRARIES = Pattern.compile("(io/netty|com/fasterxml|io/micrometer)/.*");

    /** The constant pool tags of references to fields, methods and interface methods (JVMS, section 4.4). */
    private static final Set<Integer> MEMBER_TAGS = Set.of(9, 10, 11);

    /** The package that needs Netty 4.2, and that an embedded node does not use. */
    private static final String SHARED_THREADS = "io/murmur/node/loops/";

    @Test
    void embeddedNodeRunsSeveralShards() {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start(Map.of("shards", "3"))) {
            Cache<String, String> cache = murmur.client().cache("default", Codec.string(), Codec.string());

            cache.put("key", "value");

            assertThat(cache.get("key")).contains("value");
        }
    }

    @Test
    void versionsAreNotOverridden() {
        assertThat(Version.identify().values())
                .isNotEmpty()
                .allMatch(netty -> netty.artifactVersion().startsWith("4.1."));
        assertThat(new ObjectMapper().version().toString()).startsWith("2.21.");
        assertThat(ClassUtils.isPresent("tools.jackson.databind.ObjectMapper", null))
                .isFalse();
    }

    private record Visit(Optional<Instant> at) {}

    @Test
    void jsonCodecUsesJackson2() {
        Codec<Visit> codec = Codec.json(Visit.class);
        Visit visit = new Visit(Optional.of(Instant.EPOCH));

        assertThat(codec.decode(codec.encode(visit))).isEqualTo(visit);
    }

    /** Murmur is compiled with newer versions, so a missing member would otherwise fail only when it is first used. */
    @Test
    void everyLibraryMemberThatMurmurUsesExists() throws IOException {
        Set<Member> used = new HashSet<>();
        for (Resource file :
                new PathMatchingResourcePatternResolver().getResources("classpath*:io/murmur/**/*.class")) {
            ClassReader reader = new ClassReader(file.getContentAsByteArray());
            if (!reader.getClassName().startsWith(SHARED_THREADS)) {
                collectMembers(reader, used);
            }
        }

        assertThat(used)
                .hasSizeGreaterThan(300)
                .filteredOn(member -> !member.exists())
                .isEmpty();
    }

    private static void collectMembers(ClassReader file, Set<Member> used) {
        char[] buffer = new char[file.getMaxStringLength()];
        for (int item = 1; item < file.getItemCount(); item++) {
            int offset = file.getItem(item);
            if (offset > 0 && MEMBER_TAGS.contains(file.readByte(offset - 1))) {
                String owner = file.readClass(offset, buffer);
                int name = file.getItem(file.readUnsignedShort(offset + 2));
                if (LIBRARIES.matcher(owner).matches()) {
                    used.add(new Member(
                            owner.replace('/', '.'), file.readUTF8(name, buffer), file.readUTF8(name + 2, buffer)));
                }
            }
        }
    }

    private record Member(String owner, String name, String descriptor) {
        boolean exists() {
            Class<?> type = ClassUtils.resolveClassName(owner, null);
            if (name.equals("<init>")) {
                return Stream.of(type.getDeclaredConstructors())
                        .map(Type::getConstructorDescriptor)
                        .anyMatch(descriptor::equals);
            }
            if (!descriptor.startsWith("(")) {
                return ReflectionUtils.findField(type, name) != null;
            }
            return Stream.of(type.getMethods(), ReflectionUtils.getAllDeclaredMethods(type), Object.class.getMethods())
                    .flatMap(Stream::of)
                    .anyMatch(method -> method.getName().equals(name)
                            && Type.getMethodDescriptor(method).equals(descriptor));
        }
    }
}
