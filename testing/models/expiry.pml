/*
 * Expiry of one key or hash field on three replicas (CasBatch, ReadCall, ExpiryRule, ExpiryCommits). Checks that an item
 * which a client has seen expired stays expired, that an event is never false, and that the commit which replaces an
 * expired value has exactly one event.
 *
 * Three proposers renew the item, read it, or put a new value. Each applies its operation at a time when its own clock may
 * or may not have passed the deadline, which covers any skew. A proposal may reach any subset of the replicas, and its
 * event is published if it is in the ancestry of the final cell. Ballots are in the order of their prepare phases.
 * Omitted: the one-trip path, and reads after the skew has passed, which need no write.
 *
 * Mutants:
 *   READ_WITHOUT_WRITE    a read reports the expiry without replacing the value
 *   PUT_WITHOUT_READ      a put replaces an expired value without an event
 *   PUBLISH_BEFORE_COMMIT a proposer publishes the event as soon as it finds the value expired
 */
#define PROPOSERS 3
#define BIT(n) (1 << (n))
#define IS_MAJORITY(set) ((set) & ((set) - 1))

mtype = { expiring, renewed, deleted, replaced, renew, read, put };

/* For each replica. */
byte promised[3];
byte cell[3];

/* For each ballot. The cell 0 has the original value. */
mtype value[PROPOSERS + 1] = expiring;
byte events[PROPOSERS + 1];       /* in its ancestry */
bool wasDue[PROPOSERS + 1];       /* it has replaced the value after the deadline */

byte lastBallot, earlyEvents;
bool isSeenExpired;

active [PROPOSERS] proctype Proposer() {
  mtype operation;
  byte ballot, found, votes, replica;
  bool isDue, mustBeExpired;

  atomic {
    if :: operation = renew :: operation = read :: operation = put fi;
    lastBallot++; ballot = lastBallot; mustBeExpired = isSeenExpired
  }
  do
  :: atomic { !IS_MAJORITY(votes) ->
       if :: replica = 0 :: replica = 1 :: replica = 2 fi;
       if
       :: promised[replica] < ballot ->
          promised[replica] = ballot; votes = votes | BIT(replica);
          found = (cell[replica] > found -> cell[replica] : found)
       :: else
       fi;
       replica = 0 }
  :: IS_MAJORITY(votes) -> break
  od;
  atomic {
    votes = 0;
    if :: value[found] == expiring -> isDue = true :: true fi;
    value[ballot] = value[found]; events[ballot] = events[found]; wasDue[ballot] = wasDue[found] || isDue;
    if
    :: isDue ->
       value[ballot] = deleted;
#if defined(PUBLISH_BEFORE_COMMIT)
       earlyEvents++
#elif defined(PUT_WITHOUT_READ)
       events[ballot] = events[ballot] + (operation != put)
#else
       events[ballot]++
#endif
    :: else
    fi;
    if
    :: operation == put -> value[ballot] = replaced
    :: operation == renew && value[ballot] == expiring -> value[ballot] = renewed
    :: else
    fi;
#ifdef READ_WITHOUT_WRITE
    if :: operation == read && isDue -> isSeenExpired = true; goto done :: else fi;
#endif
    printf("ballot %d: %e makes %e from cell %d\n", ballot, operation, value[ballot], found)
  }
  do
  :: atomic { !IS_MAJORITY(votes) ->
       if :: replica = 0 :: replica = 1 :: replica = 2 fi;
       if
       :: promised[replica] <= ballot -> promised[replica] = ballot; cell[replica] = ballot; votes = votes | BIT(replica)
       :: else
       fi;
       replica = 0 }
  :: IS_MAJORITY(votes) -> break
  od;
  atomic {
    printf("ballot %d is chosen\n", ballot);
    assert(!mustBeExpired || value[ballot] == deleted || value[ballot] == replaced);
    assert(events[ballot] + earlyEvents == wasDue[ballot]);
    isSeenExpired = isSeenExpired || value[ballot] == deleted
  }
done:
  skip
}
