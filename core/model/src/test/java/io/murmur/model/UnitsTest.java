package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnitsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0                   | 0 B         | 0 B
            1023                | 1,023 B     | 1,023 B
            1024                | 1 KiB       | 1 KiB
            1536                | 1.5 KiB     | 1.5 KiB (1,536 B)
            8388609             | 8.0 MiB     | 8.0 MiB (8,388,609 B)
            536870912           | 512 MiB     | 512 MiB
            1125899906842624    | 1 PiB       | 1 PiB
            9223372036854775807 | 8,192 PiB   | 8,192 PiB
            """)
    void formatsSizes(long bytes, String rounded, String exact) {
        assertThat(Units.bytes(bytes)).isEqualTo(rounded);
        assertThat(Units.exactBytes(bytes)).isEqualTo(exact);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PT0S      | 0 ms
            PT0.0005S | 0.5 ms
            PT0.5S    | 500 ms
            PT1.54S   | 1.5 s
            PT-2S     | -2 s
            PT30M     | 30 min
            PT90M     | 1.5 h
            P36525D   | 36,525 d
            """)
    void formatsDurations(Duration duration, String text) {
        assertThat(Units.duration(duration)).isEqualTo(text);
    }
}
