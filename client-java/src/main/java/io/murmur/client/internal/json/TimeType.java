package io.murmur.client.internal.json;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.function.Function;

/**
 * A {@code java.time} class that is stored as its {@code toString()}. Jackson's own formats differ between versions,
 * lose zones and offsets by default, and need an extra module in version 2.
 */
record TimeType<T>(Class<T> type, Function<String, T> parser) {

    static final List<TimeType<?>> ALL = List.of(
            new TimeType<>(Instant.class, Instant::parse),
            new TimeType<>(Duration.class, Duration::parse),
            new TimeType<>(Period.class, Period::parse),
            new TimeType<>(LocalDate.class, LocalDate::parse),
            new TimeType<>(LocalTime.class, LocalTime::parse),
            new TimeType<>(LocalDateTime.class, LocalDateTime::parse),
            new TimeType<>(OffsetTime.class, OffsetTime::parse),
            new TimeType<>(OffsetDateTime.class, OffsetDateTime::parse),
            new TimeType<>(ZonedDateTime.class, ZonedDateTime::parse),
            new TimeType<>(Year.class, text -> Year.of(Integer.parseInt(text))),
            new TimeType<>(YearMonth.class, YearMonth::parse),
            new TimeType<>(Month.class, Month::valueOf),
            new TimeType<>(MonthDay.class, MonthDay::parse),
            new TimeType<>(ZoneId.class, ZoneId::of),
            new TimeType<>(ZoneOffset.class, ZoneOffset::of));
}
