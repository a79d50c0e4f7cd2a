package io.murmur.redis.resp;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Formats doubles with the same digits and notation as Redis 7.2 and later.
 *
 * <p>The digits are those of Grisu2 (F. Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with
 * Integers", 2010). They always parse back to the same double, but for a few values they differ from
 * {@link Double#toString}.
 */
final class DoubleFormat {

    /** Whole numbers up to this magnitude are printed with all their digits. */
    private static final double MAX_INTEGER = 0x1p62;

    private static final int FRACTION_BITS = 52;
    private static final long HIDDEN_BIT = 1L << FRACTION_BITS;

    /** The range of the number of fraction bits after scaling. */
    private static final int MIN_POINT = 32;

    private static final int MAX_POINT = 60;

    private static final int FIRST_POWER = -348;
    private static final int POWER_STEP = 8;
    private static final List<PowerOfTen> POWERS = IntStream.iterate(
                    FIRST_POWER, n -> n < -FIRST_POWER, n -> n + POWER_STEP)
            .mapToObj(PowerOfTen::of)
            .toList();

    /** 10^decimal, approximated as an unsigned 64-bit significand times 2^binary. */
    private record PowerOfTen(int decimal, long significand, int binary) {

        static PowerOfTen of(int decimal) {
            int precision = 2048;
            BigInteger one = BigInteger.ONE.shiftLeft(precision);
            BigInteger ten = BigInteger.TEN.pow(Math.abs(decimal));
            BigInteger scaled = decimal < 0 ? one.divide(ten) : one.multiply(ten);
            int surplus = scaled.bitLength() - Long.SIZE;
            long rounded = scaled.shiftRight(surplus).longValue() + (scaled.testBit(surplus - 1) ? 1 : 0);
            return new PowerOfTen(decimal, rounded, surplus - precision);
        }

        /**
         * Returns a power of ten that turns a 64-bit significand with the given binary exponent into a fixed-point
         * number with 32 to 60 fraction bits.
         */
        static PowerOfTen scaling(int exponent) {
            // Two powers may fit. Starting from Redis' estimate selects the same one.
            int index = ((int) (-(exponent + POWERS.size()) * Math.log10(2)) - FIRST_POWER) / POWER_STEP;
            while (POWERS.get(index).point(exponent) > MAX_POINT) {
                index++;
            }
            while (POWERS.get(index).point(exponent) < MIN_POINT) {
                index--;
            }
            return POWERS.get(index);
        }

        int point(int exponent) {
            return -(exponent + binary + Long.SIZE);
        }

        /**
         * Multiplies the significand by {@code factor}, both unsigned, and returns the upper 64 bits of the product,
         * rounded.
         */
        long times(long factor) {
            return Math.unsignedMultiplyHigh(significand, factor) + ((significand * factor) >>> 63);
        }
    }

    private DoubleFormat() {}

    static String format(double value) {
        if (Double.isNaN(value)) {
            return "nan";
        }
        if (Math.copySign(1, value) < 0) {
            return "-" + format(-value);
        }
        if (Double.isInfinite(value)) {
            return "inf";
        }
        if (value == Math.rint(value) && value <= MAX_INTEGER) {
            return Long.toString((long) value);
        }
        BigDecimal decimal = toDecimal(value);
        int exponent = decimal.precision() - decimal.scale() - 1;
        if ((decimal.scale() > -8 && decimal.scale() < 7) || Math.abs(exponent) < 4) {
            return decimal.toPlainString();
        }
        return decimal.scaleByPowerOfTen(-exponent).toPlainString() + (exponent < 0 ? "e" : "e+") + exponent;
    }

    /**
     * Converts a positive double to a short decimal that parses back to it. The decimal is chosen between the midpoints
     * to the two adjacent doubles.
     */
    private static BigDecimal toDecimal(double value) {
        int exponent = Math.max(Math.getExponent(value), Double.MIN_EXPONENT) - FRACTION_BITS;
        long significand = (long) Math.scalb(value, -exponent);
        int shift = Long.numberOfLeadingZeros(significand);
        long normalized = significand << shift;
        long halfUlp = 1L << (shift - 1);
        PowerOfTen power = PowerOfTen.scaling(exponent - shift);
        long upper = power.times(normalized + halfUlp) - 1;
        long lower = power.times(normalized - (significand == HIDDEN_BIT ? halfUlp / 2 : halfUlp)) + 1;
        return shortest(upper, upper - lower, upper - power.times(normalized), power.point(exponent - shift))
                .scaleByPowerOfTen(-power.decimal());
    }

    /**
     * Returns the decimal with the fewest digits between {@code upper - width} and {@code upper}, preferring the one
     * closest to {@code upper - target}. All three parameters are unsigned fixed-point numbers with {@code point}
     * fraction bits.
     */
    private static BigDecimal shortest(long upper, long width, long target, int point) {
        long unit = 1L << point;
        int scale = 0;
        for (long whole = upper >>> point; whole >= 10; whole /= 10) {
            unit *= 10;
            scale--;
        }
        long digits = Long.divideUnsigned(upper, unit);
        long rest = Long.remainderUnsigned(upper, unit);
        while (isBelow(width, rest) || (scale > 0 && width == rest)) {
            if (scale++ < 0) {
                unit = Long.divideUnsigned(unit, 10);
            } else {
                rest *= 10;
                width *= 10;
                target *= 10;
            }
            digits = digits * 10 + Long.divideUnsigned(rest, unit);
            rest = Long.remainderUnsigned(rest, unit);
        }
        while (isBelow(rest, target) && isBelow(unit >>> 1, target - rest) && !isBelow(width - rest, unit)) {
            digits--;
            rest += unit;
        }
        return BigDecimal.valueOf(digits, scale);
    }

    private static boolean isBelow(long a, long b) {
        return Long.compareUnsigned(a, b) < 0;
    }
}
