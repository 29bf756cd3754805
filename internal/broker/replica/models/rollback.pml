/* Log start offsets, empty logs, and one volume that is rolled back unnoticed. There are three replicas, and all brokers learn of
   metadata changes at once.

   Properties:
   - Without a rollback, no follower disputes its leader, and no leader serves records whose deletion was acknowledged.
   - A follower that the leader accepts has the leader's history, even where it has deleted the records.
   - A record that both other replicas knew to be committed at the rollback stays committed, unless a follower then leaves
     the ISR, a dispute times out, or its winner stops.
   - Even then, such a record remains in a log or a .lost file until it is deleted.

   A log from Kafka has no stored epoch. The last two properties are not checked for it. The first two do not hold once it has been
   trusted blindly: as an eligible follower after a rollback, or as a leader whose follower ends exactly at its start.

   Each WITHOUT_ option removes one rule, and must produce a counterexample. See ../DESIGN.md. */

#define MIN_ISR 2
#define MAX_EPOCH 4
#define LEN 2 /* records in a log */
#define UNKNOWN 0

#define BIT(b) (1 << (b))
#define HAS(set, b) (((set) >> (b)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define MIN(x, y) ((x) < (y) -> (x) : (y))
#define MAX(x, y) ((x) > (y) -> (x) : (y))

byte leader = 0, epoch = 1, isr = 7, elr = 0;
byte accepted = 0; /* the followers whose position the leader has accepted in this epoch */

/* A record is represented by its leader epoch. Records below start stay in log for the assertions, but no step reads them. */
byte log[3 * LEN], start[3], end[3], hw[3];
byte startEpoch[3]; /* the stored epoch of the record before start */

/* These variables exist only for the assertions. */
byte committed[LEN];
byte deletedTo; /* the highest offset up to which DeleteRecords has been acknowledged */
byte known;     /* the number of records that both other replicas knew to be committed at the rollback */
byte released;  /* the set of those records that were deleted or copied to a .lost file */
bit rolledBack, disputed, laterFault, forgot, blindTrust;
hidden byte i, j, lastEpoch, leaderEpoch, leaderEnd, ownEpoch, ownEnd, to;

#define LOG(b, offset) log[(b) * LEN + (offset)]
#define EMPTY(b) (start[b] == end[b])
#define ELIGIBLE(b) HAS(isr | elr, b)
#define FOLLOWER_1 ((b + 1) % 3)
#define FOLLOWER_2 ((b + 2) % 3)
#define HOLDS(b, offset) (start[b] <= offset && offset < end[b] && LOG(b, offset) == committed[offset])

#ifdef WITHOUT_STORED_EPOCH
#define LAST_EPOCH(b) (EMPTY(b) -> UNKNOWN : LOG(b, end[b] - 1))
#else
#define LAST_EPOCH(b) (EMPTY(b) -> startEpoch[b] : LOG(b, end[b] - 1))
#endif

#ifdef WITHOUT_RESTART_OF_UNKNOWN_LOGS
#define TRUSTED(b) true
#else
#define TRUSTED(b) (ELIGIBLE(b) || HAS(accepted, b))
#endif

#ifdef WITHOUT_DISPUTES_ONLY_BELOW_THE_WATERMARK
#define LEADER_OUTDATED (to < end[b])
#else
#define LEADER_OUTDATED (to < hw[b])
#endif

#ifdef WITHOUT_JOINING_AT_THE_LOG_START
#define HAS_DELETED(b) true
#else
#define HAS_DELETED(b) (start[b] >= start[leader])
#endif

inline setIsr(members) {
  i = members;
  elr = (SIZE(i) >= MIN_ISR -> 0 : (isr | elr) & ~i);
  isr = i
}

inline elect() {
  leader = b;
  epoch++;
  accepted = 0;
  assert(rolledBack || start[b] >= deletedTo)
}

/* lookUp finds the largest epoch of r's log that is at most e, and its end offset, as EndOffsetForEpoch does. */
inline lookUp(r, e, foundEpoch, foundEnd) {
  foundEpoch = e;
  foundEnd = start[r];
  do
  :: foundEnd < end[r] && LOG(r, foundEnd) <= e ->
     j = LOG(r, foundEnd);
     foundEnd++
  :: else -> break
  od;
  foundEpoch = (foundEnd > start[r] -> j : e)
}

inline checkSurvivors() {
  for (i : 0 .. LEN - 1) {
    assert(i >= known || HAS(released, i) || HOLDS(0, i) || HOLDS(1, i) || HOLDS(2, i))
  }
  skip
}

inline cut(offset) {
  end[b] = offset;
  hw[b] = MIN(hw[b], end[b]);
  for (i : end[b] .. LEN - 1) { LOG(b, i) = 0 }
  skip
}

inline restartAtLeaderStart() {
  for (i : 0 .. LEN - 1) { LOG(b, i) = LOG(leader, i) }
  start[b] = start[leader];
  startEpoch[b] = startEpoch[leader];
  cut(start[b]);
  hw[b] = start[b]
}

inline deleteTo(offset) {
  start[b] = offset;
  startEpoch[b] = LOG(b, start[b] - 1);
  released = released | BIT(MIN(start[b], known)) - 1
}

inline truncate() {
#ifndef WITHOUT_COPY
  for (i : to .. hw[b] - 1) { released = released | (i < known && HOLDS(b, i) -> BIT(i) : 0) }
#endif
  if
  :: to < start[b] ->
#ifdef WITHOUT_RESTART_AT_THE_LEADERS_START
     start[b] = to;
     startEpoch[b] = UNKNOWN;
     cut(to)
#else
     restartAtLeaderStart()
#endif
  :: else -> cut(to)
  fi;
  checkSurvivors()
}

/* diverged handles a response that asks for a truncation to the offset to. A dispute times out only in the last epoch. */
inline diverged() {
  assert(rolledBack || blindTrust || !LEADER_OUTDATED);
  if
#ifndef WITHOUT_DISPUTES
  :: LEADER_OUTDATED && ELIGIBLE(b) ->
     if
     :: epoch < MAX_EPOCH ->
        setIsr(BIT(b));
        elect();
        disputed = (known > 0)
     :: else ->
        laterFault = (known > 0);
        truncate()
     fi
#endif
#ifndef WITHOUT_AWAITING_THE_ELR
  :: LEADER_OUTDATED && !ELIGIBLE(b) && elr != 0
#endif
  :: else -> truncate()
  fi
}

inline replicate() {
  if
  :: forgot && lastEpoch == UNKNOWN && end[b] > start[leader] && ELIGIBLE(b) && rolledBack -> blindTrust = 1
  :: forgot && startEpoch[leader] == UNKNOWN && end[b] == start[leader] && end[b] > 0 -> blindTrust = 1
  :: else
  fi;
  /* An empty log at the leader's start hides nothing, whatever it once had. */
  for (i : 0 .. end[b] - 1) { LOG(b, i) = (lastEpoch == UNKNOWN && end[b] == start[leader] -> LOG(leader, i) : LOG(b, i)) }
  for (i : start[leader] .. end[b] - 1) { assert(blindTrust || LOG(b, i) == LOG(leader, i)) }
  accepted = accepted | BIT(b);
  if
  :: end[b] < end[leader] ->
     LOG(b, end[b]) = LOG(leader, end[b]);
     end[b]++
  :: else
  fi;
  hw[b] = MAX(hw[b], MIN(hw[leader], end[b]));
  to = MIN(start[leader], hw[b]);
  if
  :: to > start[b] -> deleteTo(to)
  :: else
  fi
}

inline fetch() {
  lastEpoch = LAST_EPOCH(b);
  lookUp(leader, lastEpoch, leaderEpoch, leaderEnd);
#ifndef WITHOUT_COMPARING_AT_THE_LEADERS_START
  leaderEnd = (end[b] == start[leader] && startEpoch[leader] != UNKNOWN && startEpoch[leader] != lastEpoch -> end[b] - 1 : leaderEnd);
#endif
  if
  :: end[b] < start[leader] -> restartAtLeaderStart()
  :: end[b] >= start[leader] && lastEpoch != UNKNOWN && (leaderEpoch < lastEpoch || leaderEnd < end[b]) ->
     lookUp(b, leaderEpoch, ownEpoch, ownEnd);
     to = MIN(end[b] - 1, (ownEpoch == leaderEpoch -> MIN(leaderEnd, ownEnd) : ownEnd));
     diverged()
  :: lastEpoch == UNKNOWN && end[b] > end[leader] ->
     to = end[leader];
     diverged()
  :: lastEpoch == UNKNOWN && end[b] > start[leader] && end[b] <= end[leader] && !TRUSTED(b) -> restartAtLeaderStart()
  :: else -> replicate()
  fi
}

#define REPLICATED(r) (!HAS(isr, r) || HAS(accepted, r) && end[r] > hw[b])

inline commit() {
  assert(laterFault || hw[b] >= known || committed[hw[b]] == LOG(b, hw[b]));
  committed[hw[b]] = (rolledBack -> committed[hw[b]] : LOG(b, hw[b]));
  hw[b]++
}

/* rollBack restores a snapshot that lacks the last records. The broker stays eligible, because nothing on the volume is amiss. */
inline rollBack(snapshotEnd) {
  rolledBack = 1;
  known = (forgot -> 0 : MIN(hw[FOLLOWER_1], hw[FOLLOWER_2]));
  released = BIT(MIN(known, MAX(start[FOLLOWER_1], start[FOLLOWER_2]))) - 1;
  start[b] = 0;
  startEpoch[b] = UNKNOWN;
  cut(snapshotEnd);
  accepted = accepted & ~BIT(b);
  if
  :: leader == b -> elect()
  :: else
  fi;
  deletedTo = 0;
  for (i : known .. LEN - 1) { committed[i] = 0 }
  skip
}

active [3] proctype broker() {
  byte b = _pid;
  do
  :: d_step { leader == b && end[b] < LEN -> LOG(b, end[b]) = epoch; end[b]++ }
  :: d_step { leader == b && SIZE(isr) >= MIN_ISR && hw[b] < end[b] && REPLICATED(FOLLOWER_1) && REPLICATED(FOLLOWER_2) -> commit() }
  :: d_step { leader != b -> fetch() }
  /* Retention or DeleteRecords. */
  :: d_step { start[b] < hw[b] -> deleteTo(start[b] + 1) }
  /* DeleteRecords is acknowledged. */
  :: d_step {
       leader == b && !rolledBack && !forgot && SIZE(isr) >= MIN_ISR && start[b] > deletedTo &&
       (!HAS(isr, FOLLOWER_1) || start[FOLLOWER_1] >= start[b]) && (!HAS(isr, FOLLOWER_2) || start[FOLLOWER_2] >= start[b]) ->
       deletedTo = start[b]
     }
  /* The follower joins the ISR. isr.pml has the exact conditions. */
  :: d_step { !HAS(isr, b) && HAS(accepted, b) && end[b] == end[leader] && HAS_DELETED(b) -> setIsr(isr | BIT(b)) }
  /* The follower is fenced, or too slow. */
  :: d_step { leader != b && HAS(isr, b) -> setIsr(isr & ~BIT(b)); laterFault = (known > 0) }
  /* A clean election. If the broker is in the ELR, the only member of the ISR has stopped. */
  :: d_step { epoch < MAX_EPOCH && HAS(isr, b) -> elect() }
  :: d_step { epoch < MAX_EPOCH && HAS(elr, b) -> setIsr(BIT(b)); elect(); laterFault = laterFault || disputed && known > 0 }
  /* The follower crashes, and its high watermark checkpoint is outdated. It can no longer protect the later records. */
  :: d_step { leader != b && !forgot && hw[b] > start[b] -> hw[b]--; known = MIN(known, hw[b]) }
  /* The log was written by a build that did not store the epoch. */
  :: d_step { !forgot && !rolledBack && startEpoch[b] != UNKNOWN -> startEpoch[b] = UNKNOWN; forgot = 1; deletedTo = 0 }
  /* The replicas are symmetric, so only one needs to be rolled back. */
  :: d_step { b == 0 && !rolledBack && epoch < MAX_EPOCH && end[b] > 0 -> rollBack(0) }
  :: d_step { b == 0 && !rolledBack && epoch < MAX_EPOCH && end[b] > 1 -> rollBack(1) }
  /* The snapshot has an uncommitted record of the first epoch, which was later replaced. */
  :: d_step { b == 0 && !rolledBack && epoch < MAX_EPOCH && LOG(b, 0) > 1 -> rollBack(1); LOG(b, 0) = 1; hw[b] = 0 }
  od
}
