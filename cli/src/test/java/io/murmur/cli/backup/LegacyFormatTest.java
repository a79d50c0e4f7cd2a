package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.quorum.call.TagEnvelope;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class LegacyFormatTest {

    private static final String KIND = "c16d7572fe1da75b";
    private static final String PLACEHOLDER = "004d75726d757200";

    private static TypedValue translate(String hex) {
        return LegacyFormat.value(HexFormat.of().parseHex(hex));
    }

    private static TypedValue value(Kind kind, String hex) {
        return new TypedValue(kind, HexFormat.of().parseHex(hex));
    }

    @Test
    void prefixBecomesKind() {
        assertThat(translate(KIND + "00ab")).isEqualTo(value(Kind.LOCK, "ab"));
        assertThat(translate(KIND + "06ab")).isEqualTo(value(Kind.EXPIRING_SET, "ab"));
        assertThat(translate(KIND + "0cab")).isEqualTo(value(Kind.STREAM, "ab"));
        assertThat(translate(PLACEHOLDER + "01")).isEqualTo(TypedValue.CACHED_MISS);
        assertThat(translate(PLACEHOLDER + "03ab")).isEqualTo(value(Kind.PENDING_DELETION, "ab"));
    }

    @Test
    void otherBytesRemainStrings() {
        for (String hex : List.of("", "ab", KIND, KIND + "0d", KIND + "ff", PLACEHOLDER, PLACEHOLDER + "00")) {
            assertThat(translate(hex)).as(hex).isEqualTo(value(Kind.STRING, hex));
        }
    }

    @Test
    void translatesValueWithinTagEnvelope() {
        String envelope = KIND + "07" + "010174" + "0000000000000009";
        List<TagGeneration> tags = List.of(new TagGeneration("t", 9));

        assertThat(translate(envelope + "ab")).isEqualTo(TagEnvelope.wrap(value(Kind.STRING, "ab"), tags));
        assertThat(translate(envelope + PLACEHOLDER + "01")).isEqualTo(TagEnvelope.wrap(TypedValue.CACHED_MISS, tags));
    }
}
