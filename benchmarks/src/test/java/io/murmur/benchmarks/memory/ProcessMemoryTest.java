package io.murmur.benchmarks.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessMemoryTest {

    @Test
    void parsesResidentAndAnonymousMemory() throws IOException {
        List<String> status = List.of("Name:\tjava", "VmHWM:\t  999 kB", "VmRSS:\t  412 kB", "RssAnon:\t  300 kB");

        assertThat(ProcessMemory.parse(status)).isEqualTo(new ProcessMemory(412 << 10, 300 << 10));
    }

    @Test
    void failsOnMissingField() {
        assertThatThrownBy(() -> ProcessMemory.parse(List.of("VmRSS:\t  412 kB")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("RssAnon");
    }
}
