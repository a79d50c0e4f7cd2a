/*
 * Transactions (CommitPhase) and multi-key reads (SnapshotRead): three operations on two keys must be strictly
 * serializable.
 *
 * Each key and each decision record is one linearizable register. A transaction ignores, reads, or reads and writes
 * each key, in every combination. It reads its keys, stores an intent in each written key that is unchanged, validates
 * the other keys, and decides. Anyone may abort an undecided transaction, and resolve the intents of a decided one. A
 * step that would fail blocks instead, because the attempt then has no effect.
 *
 * WITH_SET makes operation 3 a blind write or a clear of key 0. It may replace an intent whose lease has expired
 * (IntentLeases). A transaction also validates its intents if a lease may have expired before it stored the last one.
 *
 * OPTIMISTIC lets a transaction read one replica, whose value may be stale or not yet chosen. It confirms the keys that
 * it only reads while it stores its intents. register.pml checks the conditional accept that stores each of those.
 *
 * WITH_READ makes operation 3 a multi-key read.
 * snapshot.pml checks how that read learns that a key is unchanged since its start.
 *
 * Omitted: replicas, locks (which serve only liveness), transfers, the reuse of decision records and expiry.
 */
#define BIT(i) (1 << (i))
mtype = {COMMITTED, ABORTED};

byte value[2], intent[2]; /* a value is the number of its writer */
mtype decision[4];
byte reads[4], writes[4], found[8], predecessors[4], completed;
byte expired; /* the transactions whose leases may have expired */
byte unchanged; /* the keys that have had the same cell since the multi-key read started */

hidden byte orders[18] = {1,2,3, 1,3,2, 2,1,3, 2,3,1, 3,1,2, 3,2,1};
hidden byte ord, pos, txn, before, val0, val1, fits, survivors;

inline checkHistory() {
  survivors = 0;
  for (ord : 0 .. 5) {
    val0 = 0; val1 = 0; before = 0; fits = true;
    for (pos : 0 .. 2) {
      txn = orders[3 * ord + pos];
      if
      :: decision[txn] == COMMITTED ->
         fits = fits && !(predecessors[txn] & ~before) &&
                (!(reads[txn] & 1) || found[2 * txn] == val0) && (!(reads[txn] & 2) || found[2 * txn + 1] == val1);
         val0 = (writes[txn] & 1 -> txn : val0); val1 = (writes[txn] & 2 -> txn : val1); before = before | BIT(txn)
      :: else
      fi
    }
    survivors = survivors + fits
  }
  assert(survivors > 0)
}

#define T (_pid + 1)
#define IS_CURRENT(key) (!intent[key] && value[key] == found[2 * T + key])

#ifdef VALIDATE_WITH_INTENTS
#define MAY_VALIDATE !unread
#else
#define MAY_VALIDATE (!unread && !unwritten && !unconfirmed)
#endif
#ifdef SKIP_READ_VALIDATION
#define KEYS_TO_VALIDATE 0
#else
#define KEYS_TO_VALIDATE (reads[T] & ~writes[T])
#endif
#ifdef SKIP_INTENT_VALIDATION
#define INTENTS_TO_VALIDATE 0
#else
#define INTENTS_TO_VALIDATE (expired & BIT(T) -> writes[T] : 0)
#endif
#if defined(WITH_SET) || defined(WITH_READ)
#define TRANSACTIONS 2
#else
#define TRANSACTIONS 3
#endif

inline find(key) {
  found[2 * T + key] = value[key]; unread = unread & ~BIT(key);
  printf("operation %d finds %d in key %d\n", T, value[key], key)
}

inline lockAndRead(key) {
  d_step { (unread & BIT(key)) && !intent[key] ->
    predecessors[T] = (unread == reads[T] -> completed : predecessors[T]); find(key) }
}

inline readOneReplica(key, isHeld, held) {
  d_step { (unread & BIT(key)) && isHeld ->
    predecessors[T] = (unread == reads[T] -> completed : predecessors[T]);
#ifndef SKIP_CONFIRMATION
    unconfirmed = unconfirmed | (BIT(key) & ~writes[T]);
#endif
    found[2 * T + key] = held; unread = unread & ~BIT(key);
    printf("operation %d finds %d in key %d on one replica\n", T, held, key) }
}

inline confirm(key) {
  d_step { !unread && (unconfirmed & BIT(key)) && IS_CURRENT(key) -> unconfirmed = unconfirmed & ~BIT(key) }
}

inline storeIntent(key) {
  d_step { !unread && (unwritten & BIT(key)) && IS_CURRENT(key) ->
    intent[key] = T; unwritten = unwritten & ~BIT(key); unchanged = unchanged & ~BIT(key);
    unvalidated = unvalidated | INTENTS_TO_VALIDATE;
    printf("operation %d stores an intent in key %d\n", T, key) }
}

inline validate(key) {
  d_step { (unvalidated & BIT(key)) && MAY_VALIDATE && (writes[T] & BIT(key) -> intent[key] == T : IS_CURRENT(key)) ->
    unvalidated = unvalidated & ~BIT(key); printf("operation %d validates key %d\n", T, key) }
}

inline commit() {
  decision[T] = COMMITTED; completed = completed | BIT(T); printf("operation %d commits\n", T);
  checkHistory()
}

active [TRANSACTIONS] proctype Transaction() {
  byte unread, unwritten, unconfirmed, unvalidated;
  atomic {
    if :: reads[T] = 1 :: reads[T] = 2 :: reads[T] = 3 fi;
    if :: skip :: writes[T] = reads[T] & 1 :: writes[T] = reads[T] & 2 :: writes[T] = reads[T] fi;
    unread = reads[T]; unwritten = writes[T]; unvalidated = KEYS_TO_VALIDATE }
  do
  :: lockAndRead(0)
  :: lockAndRead(1)
#ifdef OPTIMISTIC
  :: readOneReplica(0, true, 0)
  :: readOneReplica(1, true, 0)
  :: readOneReplica(0, writes[3], 3)
  :: confirm(0)
  :: confirm(1)
#endif
  :: storeIntent(0)
  :: storeIntent(1)
  :: validate(0)
  :: validate(1)
  :: d_step { !unread && !unwritten && !unvalidated && !decision[T] -> commit() }
  od
}

#ifdef WITH_SET
active proctype Set() {
  d_step { predecessors[T] = completed; writes[T] = 1 }
  d_step {
#ifndef IGNORE_INTENT_LEASES
    expired = expired | BIT(intent[0]); /* the write waits for that */
#endif
    value[0] = T; intent[0] = 0; printf("SET of key 0\n"); commit() }
}
#endif

#ifdef WITH_READ
#ifdef TRUST_FIRST_ROUND
#define IS_PROVEN(key) true
#else
#define IS_PROVEN(key) (unchanged & BIT(key))
#endif
#ifdef TRUST_SECOND_ROUND
#define IS_SAME(key) !intent[key]
#else
#define IS_SAME(key) IS_CURRENT(key)
#endif

inline readFirst(key) {
  d_step { (unread & BIT(key)) && !intent[key] -> unvalidated = (IS_PROVEN(key) -> unvalidated : 3); find(key) }
}

/* After a difference, the read becomes a transaction, which the other processes cover. */
inline readAgain(key) {
  d_step { !unread && (unvalidated & BIT(key)) && IS_SAME(key) -> unvalidated = unvalidated & ~BIT(key); find(key) }
}

active proctype MultiKeyRead() {
  byte unread = 3, unvalidated;
  d_step { predecessors[T] = completed; reads[T] = 3; unchanged = 3; printf("the multi-key read starts\n") }
  do
  :: readFirst(0)
  :: readFirst(1)
  :: readAgain(0)
  :: readAgain(1)
  :: d_step { !unread && !unvalidated && !decision[T] -> commit() }
  od
}
#endif

#define K (_pid - 3)
active [2] proctype Resolver() {
  do
  :: d_step { intent[K] && !decision[intent[K]] -> decision[intent[K]] = ABORTED }
  :: d_step { intent[K] && decision[intent[K]] ->
#ifndef TRUST_OLD_INTENT
       unchanged = unchanged & ~BIT(K);
#endif
       value[K] = (decision[intent[K]] == COMMITTED -> intent[K] : value[K]); intent[K] = 0 }
  od
}
