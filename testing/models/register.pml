/*
 * The protocol for one key: every write at a majority level is a CASPaxos operation. Three replicas.
 *
 * Each ballot is one attempt. It can start at any time, for any update, even a completed one. That covers
 * retries by clients and coordinators, forwarded writes, late attempts and any clock skew. A lost message
 * and a dead node are steps that never run. Accepts and copies can arrive at any time.
 * An update starts with its first promise and returns at its second accept: the shortest interval is the
 * hardest to linearize.
 *
 * An id is the lowest ballot that may contain its update. In the code, that is 50 ms below the operation's id.
 *
 *   HIGHEST_IDS     an id is the ballot of the first attempt; otherwise ids are 0, and allow every ballot
 *   BOUNDS          a SET may name an upper bound of the local cell as its parent; needs HIGHEST_IDS
 *   MISSING_LINKS   any search may fail because links have been discarded
 *   FLOORS          replicas restart
 *   CONFIRMATIONS   an operation that changes nothing has only the near replica's promise; not with INSTANT_READS
 *   INSTANT_READS   a read sees two replicas in one step, which needs fewer states
 *   ONLY_FAST_PATH  there are no prepare phases, which needs fewer states
 *
 * The other conditional blocks are mutants.
 *
 * Omitted: ring changes, regions, clears, expiry, writes below a majority, prepared ballots, batches,
 * conditions that fail, the delay between admitting and storing a cell, and liveness.
 */
#include "linearizable.h"
#ifndef BALLOTS
#define BALLOTS 3
#endif
#ifndef UPDATES
#define UPDATES 2
#endif
#define REWRITE 4 /* the task of an attempt that accepts the value again, for a read */
#define UNKNOWN 9 /* the result of an inconclusive search */

mtype = {PREPARING, CONDITIONAL, ACCEPTING, STORED, CHOSEN, FAILED};

/* Replicas. A cell is named by its ballot, and 0 is the absent key. */
byte cell[3], promise[3];
bool isUnsettled[3]; /* the cell arrived below a promise */
bool wasRead[3];

/* Attempts. parent and applied form the link of a cell, which never changes. */
mtype phase[BALLOTS + 1];
byte task[BALLOTS + 1], result[BALLOTS + 1], value[BALLOTS + 1], parent[BALLOTS + 1], applied[BALLOTS + 1];
bool isBound[BALLOTS + 1]; /* parent is only an upper bound */
bool areLinksMissing;

byte id[REWRITE + 1];
byte readCell, readBallot;
hidden byte at, spare;

#define B (_pid / 3 + 1)
#define R (_pid % 3)
#define HAS_READ_ONE (wasRead[0] || wasRead[1] || wasRead[2])
#define IS_READING (HAS_READ_ONE || readBallot)

/* Replicas are interchangeable, so sorting them after each step merges equivalent states. */
#define RANK(r) (32 * cell[r] + 4 * promise[r] + 2 * isUnsettled[r] + wasRead[r])
#define SWAP(array, r) spare = array[r]; array[r] = array[r + 1]; array[r + 1] = spare
inline sortPair(r) {
  if
  :: RANK(r) > RANK(r + 1) -> SWAP(cell, r); SWAP(promise, r); SWAP(isUnsettled, r); SWAP(wasRead, r)
  :: else
  fi
}
#define STEP(body) d_step { body; sortPair(0); sortPair(1); sortPair(0); skip }

#define MAY_CONTAIN_TASK(ballot) (task[B] != REWRITE && ballot > 0 && ballot >= id[task[B]])

/* Searches the ancestors that are not older than the update's id. Sets at to the one that contains it, 0 or UNKNOWN. */
inline search() {
  at = parent[B];
  do
  :: !MAY_CONTAIN_TASK(at) -> at = 0; break
  :: MAY_CONTAIN_TASK(at) && areLinksMissing ->
#ifdef MISSING_LINK_ENDS_SEARCH
     at = 0
#else
     at = UNKNOWN; break
#endif
  :: MAY_CONTAIN_TASK(at) && !areLinksMissing && applied[at] == task[B] -> break
  :: else ->
     if
     :: isBound[at] && MAY_CONTAIN_TASK(parent[at]) ->
#ifdef BOUND_ENDS_SEARCH
        at = 0
#else
        at = UNKNOWN; break
#endif
#ifdef SET_WITHOUT_PARENT
     :: applied[at] && !IS_APPEND(applied[at]) -> at = 0
#endif
     :: else -> at = parent[at]
     fi
  od;
  skip
}

/*
 * Builds the cell of ballot B, and applies the update unless an ancestor contains it. If that is unknown, only a SET of
 * the current value continues: it makes no difference whether it took effect earlier or takes effect now.
 */
inline propose() {
  search();
  if
  :: task[B] == REWRITE -> value[B] = value[parent[B]]; result[B] = value[B]
  :: task[B] != REWRITE && at == 0 ->
     value[B] = APPLY(task[B], value[parent[B]]); result[B] = value[B]; applied[B] = task[B]
  :: at != 0 && at != UNKNOWN -> value[B] = value[parent[B]]; result[B] = value[at]
  :: at == UNKNOWN && !IS_APPEND(task[B]) && ARGUMENT(task[B]) == value[parent[B]] ->
     value[B] = value[parent[B]]; result[B] = value[B];
#ifndef EQUAL_SET_WITHOUT_ID
     applied[B] = task[B]
#endif
  :: else -> phase[B] = FAILED; task[B] = 0; parent[B] = 0
  fi;
  printf("ballot %d is ", B);
  printm(phase[B]);
  printf(" with value %d for task %d, and parent %d\n", value[B], task[B], parent[B])
}

inline store() {
  cell[R] = B; isUnsettled[R] = promise[R] > B;
  promise[R] = (isUnsettled[R] -> promise[R] : B);
  printf("a replica stores ballot %d, unsettled: %d\n", B, isUnsettled[R])
}

/*
 * The first promise. If R is the near replica, the coordinator may propose at once
 * (docs/design/replication.md#one-round-trip). It need not be on the same node, because no later step depends on R,
 * which may meanwhile restart or serve other ballots.
 */
#define begin(job, kind) beginAfter(cell[R], job, kind)
inline beginAfter(basis, job, kind) {
  task[B] = job; phase[B] = kind; promise[R] = B; parent[B] = basis;
  invoked = (invoked | BIT(job)) & ~BIT(REWRITE);
#ifdef HIGHEST_IDS
  id[job] = (id[job] -> id[job] : B);
#endif
  if
  :: kind == CONDITIONAL ->
     propose();
#ifdef STORE_BEFORE_PEER
     store(); phase[B] = STORED
#endif
  :: else
  fi
}

#define CAN_START (phase[B] == 0 && promise[R] < B)
#ifdef BALLOT_BELOW_ID
#define CAN_RUN(job) (CAN_START && job <= UPDATES && invoked >= BIT(job) - 2)
#else
#define CAN_RUN(job) (CAN_START && job <= UPDATES && invoked >= BIT(job) - 2 && B >= id[job])
#endif
#ifdef SET_WITHOUT_CONDITION
#define CONDITION (cell[R] <= parent[B] || !IS_APPEND(task[B]))
#else
#define CONDITION (cell[R] <= parent[B])
#endif

/* A SET of a key that is only on disk does not read it. A bound below the id proves that the SET is not applied. */
#define CAN_BOUND(job, bound) \
  (CAN_RUN(job) && !IS_APPEND(job) && cell[R] <= bound && bound < (id[job] -> id[job] : B))
#define BOUNDED(job, bound) STEP(CAN_BOUND(job, bound) -> isBound[B] = true; beginAfter(bound, job, CONDITIONAL))

/* The messages of ballot B at replica R. */
active [3 * BALLOTS] proctype Attempt() {
  do
  :: STEP(CAN_RUN(1) -> begin(1, CONDITIONAL))
  :: STEP(CAN_RUN(2) -> begin(2, CONDITIONAL))
  :: STEP(CAN_RUN(3) -> begin(3, CONDITIONAL))
#ifdef BOUNDS
  :: BOUNDED(1, 1) :: BOUNDED(1, 2) :: BOUNDED(1, 3)
  :: BOUNDED(2, 1) :: BOUNDED(2, 2) :: BOUNDED(2, 3)
  :: BOUNDED(3, 1) :: BOUNDED(3, 2) :: BOUNDED(3, 3)
#endif
  :: STEP(phase[B] == CONDITIONAL && promise[R] < B ->
       promise[R] = B;
       if :: CONDITION -> store(); phase[B] = STORED :: else fi)
#ifdef COUNT_NEAR_REPLICA_TWICE
  :: STEP(phase[B] == CONDITIONAL && promise[R] == B && CONDITION -> store(); phase[B] = STORED)
#endif
#ifdef CONFIRMATIONS
  /* The promise is the first half of a read, and its ballot is never proposed. */
  :: STEP(CAN_START && !IS_READING && !isUnsettled[R] ->
       promise[R] = B; phase[B] = FAILED; startRead(); wasRead[R] = true; readCell = cell[R])
#endif
#ifndef ONLY_FAST_PATH
  :: STEP(CAN_RUN(1) -> begin(1, PREPARING))
  :: STEP(CAN_RUN(2) -> begin(2, PREPARING))
  :: STEP(CAN_RUN(3) -> begin(3, PREPARING))
  :: STEP(CAN_START && !IS_READING -> startRead(); readBallot = B; begin(REWRITE, PREPARING))
  :: STEP(phase[B] == PREPARING && promise[R] < B ->
       promise[R] = B; parent[B] = (cell[R] > parent[B] -> cell[R] : parent[B]);
       phase[B] = ACCEPTING; propose())
  :: STEP(phase[B] == ACCEPTING && promise[R] <= B -> store(); phase[B] = STORED)
#endif
  /* A further accept, a hint or a repair. A copy merges by version, but counts only if it is settled. */
  :: STEP((phase[B] == STORED || phase[B] == CHOSEN) && cell[R] < B ->
       store();
       if
       :: phase[B] == STORED && !isUnsettled[R] ->
          printf("task %d returns %d\n", task[B], result[B]);
          reply(task[B] % REWRITE, result[B]);
          phase[B] = CHOSEN; task[B] = 0; result[B] = 0; readBallot = (readBallot == B -> 0 : readBallot)
       :: else
       fi)
  od
}

#define HOLDS(r, ballot) (!isUnsettled[r] && cell[r] == ballot)

/* A read returns a cell that is settled on two replicas. */
active [3] proctype Replica() {
  do
#ifdef INSTANT_READS
  :: d_step { !IS_READING && !isUnsettled[R] && HOLDS((R + 1) % 3, cell[R]) ->
       printf("GET returns %d\n", value[cell[R]]); startRead(); reply(0, value[cell[R]]) }
#else
  :: STEP(!IS_READING && !isUnsettled[R] -> startRead(); wasRead[R] = true; readCell = cell[R])
  :: STEP(HAS_READ_ONE && !wasRead[R] && HOLDS(R, readCell) ->
       printf("GET returns %d\n", value[readCell]);
       reply(0, value[readCell]); readCell = 0; wasRead[0] = false; wasRead[1] = false; wasRead[2] = false)
#endif
#ifdef CONFIRM_LATE_OPERATION
  :: d_step { HAS_READ_ONE -> startRead() }
#endif
#ifdef FLOORS
  :: STEP(promise[R] < BALLOTS -> promise[R]++) /* a restart replaces a promise with a higher floor */
#endif
#ifdef MISSING_LINKS
  :: areLinksMissing = !areLinksMissing
#endif
#ifdef RESTART_SETTLES_CELL
  :: STEP(isUnsettled[R] -> isUnsettled[R] = false; printf("a replica restarts\n"))
#endif
  od
}
