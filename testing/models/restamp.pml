/*
 * Plain writes that only their client restamps (WriteAttempts, PendingWrite, RecentWrites). One key, three replicas,
 * and two acknowledgements per write. Checks that a write never replaces an acknowledged one that started after its
 * own acknowledgement. Plain writes are not linearizable: both versions of a restamped write can be read.
 *
 * Versions are issued in any order, as with clock skew. A cell may reach a replica at any time and any number of
 * times, which covers retries, hints and repair. The acknowledgements of all attempts with one version are added up,
 * which allows more than the code does. The last write starts after an acknowledgement.
 * Omitted: atomic operations, clears, ring changes, and equal versions.
 *
 * Mutants:
 *   ACCEPT_OLD_VERSION   an acknowledgement of an earlier version completes a write, as when a coordinator restamps
 *   IGNORE_START_TIME    a replica treats every newer cell as concurrent
 *   LOWER_VERSION        a client may replace a version that it has sent with a lower one
 */
#ifndef VERSIONS
#define VERSIONS 4
#endif
#define WRITES 3
#define BIT(n) (1 << (n))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define IS_MAJORITY(set) ((set) & ((set) - 1))

byte cell[3];

/* For each version. */
byte writer[VERSIONS + 1];
byte acks[VERSIONS + 1];

/* For each write. */
byte latest[WRITES + 1];       /* 0 unless the write is in flight */
byte predecessors[WRITES + 1]; /* the writes that were acknowledged before it started */
byte cellAtStart[3 * WRITES + 3];

byte started, completed;
byte overwritten; /* the predecessors of acknowledged writes */
hidden byte i;

#define V (_pid / 3 + 1)
#define R (_pid % 3)
/* The replica has stored the version, or each newer cell arrived after the write had started. */
#ifdef IGNORE_START_TIME
#define MAY_ACKNOWLEDGE true
#else
#define MAY_ACKNOWLEDGE (cellAtStart[3 * writer[V] + R] < V)
#endif
active [3 * VERSIONS] proctype Deliver() {
  do
  :: d_step { writer[V] ->
       cell[R] = MAX(cell[R], V); printf("replica %d receives version %d\n", R, V);
       if
       :: latest[writer[V]] && MAY_ACKNOWLEDGE -> acks[V] = acks[V] | BIT(R)
       :: else
       fi }
  od
}

#define W (_pid % 3 + 1)
#define N (_pid / 3 - VERSIONS + 1)
#define NEWEST MAX(cell[0], MAX(cell[1], cell[2]))
#ifdef ACCEPT_OLD_VERSION
#define COUNTS (writer[N] == W)
#else
#define COUNTS (latest[W] == N)
#endif
#ifdef LOWER_VERSION
#define MAY_RESTAMP true
#else
#define MAY_RESTAMP (N > latest[W] && NEWEST > latest[W])
#endif
active [WRITES * VERSIONS] proctype Client() {
  do
  :: d_step { started == W - 1 && (W < WRITES || completed) && !writer[N] ->
       started++; predecessors[W] = completed; writer[N] = W; latest[W] = N;
       for (i : 0 .. 2) { cellAtStart[3 * W + i] = cell[i] }
       printf("write %d starts with version %d\n", W, N) }
  :: d_step { latest[W] && !writer[N] && MAY_RESTAMP ->
       writer[N] = W; latest[W] = N; printf("write %d is restamped to version %d\n", W, N) }
  :: d_step { COUNTS && IS_MAJORITY(acks[N]) ->
       completed = completed | BIT(W); overwritten = overwritten | predecessors[W];
       latest[W] = 0; predecessors[W] = 0;
       for (i : 0 .. 2) { cellAtStart[3 * W + i] = 0 }
       for (i : 1 .. VERSIONS) { acks[i] = (writer[i] == W -> 0 : acks[i]) }
       printf("write %d is acknowledged with version %d\n", W, N) }
  od
}

/* The replicas converge on the newest cell. */
active proctype Converge() {
  d_step { overwritten & BIT(writer[NEWEST]) -> printf("an overwritten value wins\n"); assert(false) }
}
