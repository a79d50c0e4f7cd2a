package io.murmur.benchmarks.loads;

/** Indicates that a server or its client lacks the feature of a row. */
public final class NotOfferedException extends RuntimeException {}
