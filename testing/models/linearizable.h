/*
 * Checks linearizability from invocations and replies alone. It knows nothing of versions.
 *
 * Updates are numbered 1 to 3. SET i stores i. APPEND i stores 4 * value + i, and returns that.
 * One reader runs any number of reads, one after the other.
 * The monitor follows all six orders of the updates, and drops each order that a reply contradicts.
 */
#ifndef APPENDS
#define APPENDS 0 /* bit i - 1 makes update i an APPEND */
#endif
#define BIT(i) (1 << (i))
#define IS_APPEND(upd) (APPENDS & BIT((upd) - 1))
#ifdef EQUAL_VALUES /* update 2 has the argument of update 1 */
#define ARGUMENT(upd) ((upd) == 2 -> 1 : (upd))
#else
#define ARGUMENT(upd) (upd)
#endif
#define APPLY(upd, val) ((IS_APPEND(upd) -> 4 * (val) : 0) + ARGUMENT(upd))
#define DROPPED 9

hidden byte orders[18] = {1,2,3, 1,3,2, 2,1,3, 2,3,1, 3,1,2, 3,2,1};
hidden byte ord, pos, upd, val, place, survivors;

byte invoked, completed; /* sets of updates */
byte seen[6];            /* for each order, how many updates must have taken effect */
byte seenBeforeRead[6];

inline startRead() {
  for (ord : 0 .. 5) { seenBeforeRead[ord] = seen[ord] }
  skip
}

/* Records the reply to an update, or to the read if update is 0. */
inline reply(update, result) {
  survivors = 0;
  for (ord : 0 .. 5) {
    place = (update == 0 && result == 0 && seenBeforeRead[ord] == 0 -> 0 : DROPPED);
    val = 0; pos = 0;
    do
    :: pos < 3 && (invoked & BIT(orders[3 * ord + pos])) ->
       upd = orders[3 * ord + pos]; val = APPLY(upd, val); pos++;
       /* Of several places for a read, the earliest allows the most histories. */
       place = (place == DROPPED && val == result && (update -> update == upd : pos >= seenBeforeRead[ord]) -> pos : place)
    :: else -> break
    od;
    seen[ord] = (place > seen[ord] -> place : seen[ord]);
    seenBeforeRead[ord] = (update == 0 || seen[ord] == DROPPED -> 0 : seenBeforeRead[ord]);
    survivors = survivors + (seen[ord] != DROPPED)
  }
  completed = (completed | BIT(update)) & ~1;
  assert(survivors > 0) /* some order explains the history */
}
