package io.murmur.redis.command.data;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Emulates the C {@code long double} (64-bit significand) that Redis uses for floating-point increments, so that
 * results have the same digits and rounding: {@code 3 + 1.1} is {@code 4.1}.
 *
 * @param value the exact value, or null for infinity
 * @param negative whether the sign is negative
 */
record LongDouble(@Nullable BigDecimal value, boolean negative) {

    static final LongDouble ZERO = new LongDouble(BigDecimal.ZERO, false);

    /** The maximum length of a number's text. Longer input is rejected. */
    private static final int MAX_CHARACTERS = 5 * 1024 - 1;

    private static final int SIGNIFICAND_BITS = 64;
    /** The binary exponent of the smallest subnormal number. */
    private static final int MIN_EXPONENT = -16_445;

    static final BigDecimal MAX_VALUE = new BigDecimal(
            BigInteger.TWO.pow(SIGNIFICAND_BITS).subtract(BigInteger.ONE).shiftLeft(16_384 - SIGNIFICAND_BITS));
    /** A decimal exponent of greater magnitude always overflows or underflows. */
    private static final int MAX_POWER = 5000;

    private static final int DECIMALS = 17;

    private static final Pattern DECIMAL =
            Pattern.compile("([+-]?)(?:(\\d+)(?:\\.(\\d*))?|\\.(\\d+))(?:[eE]([+-]?\\d+))?");
    private static final Pattern HEXADECIMAL = Pattern.compile(
            "([+-]?)0[xX](?:(\\p{XDigit}+)(?:\\.(\\p{XDigit}*))?|\\.(\\p{XDigit}+))(?:[pP]([+-]?\\d+))?");
    private static final Pattern INFINITY = Pattern.compile("([+-]?)(?i:inf|infinity)");

    /** Parses a number as {@code strtold} does. Returns null for invalid input, NaN, overflow or underflow. */
    static @Nullable LongDouble parse(byte[] bytes) {
        if (bytes.length == 0 || bytes.length > MAX_CHARACTERS) {
            return null;
        }
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        Matcher infinity = INFINITY.matcher(text);
        if (infinity.matches()) {
            return new LongDouble(null, infinity.group(1).equals("-"));
        }
        Matcher decimal = DECIMAL.matcher(text);
        if (decimal.matches()) {
            return parsed(decimal, 10);
        }
        Matcher hexadecimal = HEXADECIMAL.matcher(text);
        return hexadecimal.matches() ? parsed(hexadecimal, 16) : null;
    }

    private static @Nullable LongDouble parsed(Matcher number, int radix) {
        String whole = number.group(2) == null ? "" : number.group(2);
        String fraction = number.group(3) != null ? number.group(3) : number.group(4) != null ? number.group(4) : "";
        BigInteger digits = new BigInteger(whole + fraction, radix);
        boolean negative = number.group(1).equals("-");
        if (digits.signum() == 0) {
            return new LongDouble(BigDecimal.ZERO, negative);
        }
        long power = number.group(5) == null ? 0 : clamped(number.group(5));
        BigDecimal exact = radix == 10
                ? scaleDecimal(digits, power - fraction.length())
                : scaleBinary(digits, power - 4L * fraction.length());
        if (exact == null) {
            return null;
        }
        BigDecimal rounded = round(exact);
        return rounded.signum() == 0 || rounded.compareTo(MAX_VALUE) > 0
                ? null
                : new LongDouble(negative ? rounded.negate() : rounded, negative);
    }

    /** Parses an exponent of any length, clamping extreme values to ones that are still out of range. */
    private static long clamped(String exponent) {
        BigInteger max = BigInteger.valueOf(100_000);
        return new BigInteger(exponent).min(max).max(max.negate()).longValue();
    }

    private static @Nullable BigDecimal scaleDecimal(BigInteger digits, long power) {
        BigDecimal number = new BigDecimal(digits);
        long magnitude = number.precision() + power;
        return Math.abs(magnitude) > MAX_POWER ? null : number.scaleByPowerOfTen((int) power);
    }

    private static @Nullable BigDecimal scaleBinary(BigInteger digits, long power) {
        return Math.abs(digits.bitLength() + power) > 4L * MAX_POWER ? null : timesPowerOfTwo(digits, (int) power);
    }

    private static BigDecimal timesPowerOfTwo(BigInteger number, int power) {
        return power >= 0
                ? new BigDecimal(number.shiftLeft(power))
                : new BigDecimal(number.multiply(BigInteger.valueOf(5).pow(-power)), -power);
    }

    /** Rounds a positive number to 64 significant bits, with ties to even. */
    private static BigDecimal round(BigDecimal exact) {
        // exact = numerator / denominator
        BigInteger numerator = exact.unscaledValue();
        BigInteger denominator = BigInteger.ONE;
        if (exact.scale() > 0) {
            denominator = BigInteger.TEN.pow(exact.scale());
        } else {
            numerator = numerator.multiply(BigInteger.TEN.pow(-exact.scale()));
        }
        int exponent = Math.max(MIN_EXPONENT, numerator.bitLength() - denominator.bitLength() - SIGNIFICAND_BITS);
        BigInteger significand = divide(numerator, denominator, exponent);
        if (significand.bitLength() > SIGNIFICAND_BITS) {
            exponent++;
            significand = divide(numerator, denominator, exponent);
        }
        return timesPowerOfTwo(significand, exponent);
    }

    private static BigInteger divide(BigInteger numerator, BigInteger denominator, int exponent) {
        BigInteger upper = exponent < 0 ? numerator.shiftLeft(-exponent) : numerator;
        BigInteger lower = exponent > 0 ? denominator.shiftLeft(exponent) : denominator;
        BigInteger[] parts = upper.divideAndRemainder(lower);
        int half = parts[1].shiftLeft(1).compareTo(lower);
        return half > 0 || (half == 0 && parts[0].testBit(0)) ? parts[0].add(BigInteger.ONE) : parts[0];
    }

    /** Returns the sum, or null if it is infinite or NaN. */
    @Nullable
    LongDouble plus(LongDouble other) {
        if (value == null || other.value == null) {
            return null;
        }
        BigDecimal sum = rounded(value.add(other.value));
        return sum.abs().compareTo(MAX_VALUE) > 0 ? null : new LongDouble(sum, sum.signum() < 0);
    }

    boolean isFinite() {
        return value != null;
    }

    /** Returns the exact value. The number must be finite. */
    BigDecimal exact() {
        if (value == null) {
            throw new IllegalStateException("infinity has no exact value");
        }
        return value;
    }

    /** Rounds a number to the precision of a long double. */
    static BigDecimal rounded(BigDecimal number) {
        if (number.signum() == 0) {
            return number;
        }
        return number.signum() < 0 ? round(number.negate()).negate() : round(number);
    }

    /** Formats this finite number as Redis does: up to 17 decimal places, without an exponent or trailing zeros. */
    byte[] format() {
        return format(exact());
    }

    /** Formats a number like {@link #format()}. */
    static byte[] format(BigDecimal number) {
        BigDecimal rounded = number.setScale(DECIMALS, RoundingMode.HALF_EVEN);
        String text = rounded.signum() == 0 ? "0" : rounded.stripTrailingZeros().toPlainString();
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
