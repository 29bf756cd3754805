/* Elections and the high watermark of one partition with three replicas. Each broker learns of metadata changes in its own time,
   and a follower may dispute its leader without any reason.

   Properties:
   - An offset is committed with only one record.
   - Every replica in the ISR or the ELR has every committed record.
   - A follower never truncates below its high watermark.
   - A disputed leader that still serves clients has every offset that its successor has committed.

   Each WITHOUT_ option removes one rule, and must produce a counterexample. See ../DESIGN.md. */

#define MIN_ISR 2
#define MAX_CHANGES 3 /* metadata changes */
#define LEN 2         /* records in a log */
#define NONE 3

#define BIT(b) (1 << (b))
#define HAS(set, b) (((set) >> (b)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define MIN(x, y) ((x) < (y) -> (x) : (y))

/* The controller. */
byte leader = 0, epoch = 1, version = 0, isr = 7, elr = 0;
byte disputed = NONE; /* the previous leader, if the current one was elected by a dispute */

/* Each broker's view of the metadata. */
byte myLeader[3] = 0, myEpoch[3] = 1, myVersion[3] = 0, myIsr[3] = 7, myDisputed[3] = NONE;

/* Each broker's replica. A record is represented by its leader epoch. */
byte log[3 * LEN], end[3], hw[3];
byte epochStart[3];
byte proposed[3]; /* the ISR that a leader has proposed, or 0 */
byte fetched[9];  /* 1 + the last fetch offset of each follower, or 0 */

byte committed[LEN];
bit powerFailed;
hidden byte i, j, limit, awaited;

#define LOG(b, offset) log[(b) * LEN + (offset)]
#define FETCHED(b, follower) fetched[(b) * 3 + (follower)]
#define LEADS(b) (myLeader[b] == b)
#define L myLeader[b]
#define FOLLOWS (L != b && L != NONE && LEADS(L) && myEpoch[L] == myEpoch[b])
#define MATCHES (end[b] == 0 || LOG(b, end[b] - 1) == LOG(L, end[b] - 1))
#define MAY_CHANGE (version < MAX_CHANGES)

#ifdef WITHOUT_JOINING_AT_THE_WATERMARK
#define HAS_COMMITTED(r) (FETCHED(b, r) > 0)
#else
#define HAS_COMMITTED(r) (FETCHED(b, r) > hw[b])
#endif

#ifdef WITHOUT_JOINING_IN_THIS_EPOCH
#define IN_THIS_EPOCH(r) true
#else
#define IN_THIS_EPOCH(r) (FETCHED(b, r) > epochStart[b])
#endif

#define MAY_JOIN(r) (LEADS(b) && !proposed[b] && !HAS(myIsr[b], r) && HAS_COMMITTED(r) && IN_THIS_EPOCH(r))

#ifdef WITHOUT_ELIGIBLE_DISPUTES
#define MAY_WIN_DISPUTE true
#else
#define MAY_WIN_DISPUTE HAS(isr | elr, b)
#endif

inline checkEligible() {
  for (i : 0 .. 2) {
    for (j : 0 .. LEN - 1) {
      assert(!HAS(isr | elr, i) || committed[j] == 0 || LOG(i, j) == committed[j])
    }
  }
  skip
}

/* change sets the ISR. The replicas in lost leave the ELR too. It elects the given broker, or any if the leader has left the ISR. */
inline change(nextIsr, lost, elected) {
  i = nextIsr;
  elr = (SIZE(i) >= MIN_ISR -> 0 : (isr | elr) & ~i & ~(lost));
  isr = i;
  version++;
  if
  :: elected != NONE ->
     leader = elected;
     epoch++;
     disputed = NONE
  :: elected == NONE && (leader == NONE || !HAS(isr, leader)) ->
     leader = (HAS(isr, 0) -> 0 : (HAS(isr, 1) -> 1 : (HAS(isr, 2) -> 2 : NONE)));
     epoch++;
     disputed = NONE
  :: else
  fi;
  checkEligible()
}

inline applyMetadata() {
  if
  :: myEpoch[b] != epoch ->
     for (i : 0 .. 2) { FETCHED(b, i) = 0 }
     epochStart[b] = (leader == b -> end[b] : 0);
     myDisputed[b] = (leader == b -> disputed : NONE)
  :: else
  fi;
  proposed[b] = 0;
  myLeader[b] = leader;
  myEpoch[b] = epoch;
  myVersion[b] = version;
  myIsr[b] = isr
}

inline advanceWatermark() {
  awaited = myIsr[b];
#ifndef WITHOUT_MAXIMAL_ISR
  awaited = awaited | proposed[b];
#endif
#ifndef WITHOUT_AWAITING_THE_DISPUTED_LEADER
  awaited = awaited | (myDisputed[b] != NONE && FETCHED(b, myDisputed[b]) == 0 -> BIT(myDisputed[b]) : 0);
#endif
  limit = end[b];
  for (i : 0 .. 2) {
    if
    :: i != b && HAS(awaited, i) -> limit = (FETCHED(b, i) == 0 -> 0 : MIN(limit, FETCHED(b, i) - 1))
    :: else
    fi
  }
#ifndef WITHOUT_STALL_BELOW_MIN_ISR
  limit = (SIZE(myIsr[b]) < MIN_ISR -> 0 : limit);
#endif
  do
  :: hw[b] < limit ->
     assert(committed[hw[b]] == 0 || committed[hw[b]] == LOG(b, hw[b]));
     committed[hw[b]] = LOG(b, hw[b]);
     hw[b]++;
     i = myDisputed[b];
     assert(i == NONE || !LEADS(i) || myEpoch[i] > myEpoch[b] || end[i] >= hw[b])
  :: else -> break
  od;
  checkEligible()
}

inline truncate() {
  end[b]--;
  LOG(b, end[b]) = 0;
  assert(hw[b] <= end[b]);
  checkEligible()
}

inline fetch() {
  FETCHED(L, b) = end[b] + 1;
  if
  :: end[b] < end[L] ->
     LOG(b, end[b]) = LOG(L, end[b]);
     end[b]++
  :: else
  fi;
  limit = MIN(hw[L], end[b]);
  hw[b] = (limit > hw[b] -> limit : hw[b])
}

/* losePower empties the log. The broker then registers again, which invalidates its earlier fetches. */
inline losePower() {
  powerFailed = 1;
  for (i : 0 .. LEN - 1) { LOG(b, i) = 0 }
  for (i : 0 .. 2) { FETCHED(i, b) = 0 }
  end[b] = 0;
  hw[b] = 0;
#ifdef WITHOUT_DISTRUST_AFTER_POWER_FAILURE
  change(isr & ~BIT(b), 0, NONE);
#else
  change(isr & ~BIT(b), BIT(b), NONE);
#endif
  myEpoch[b] = 0;
  applyMetadata()
}

active [3] proctype broker() {
  byte b = _pid;
  do
  :: d_step { myVersion[b] < version -> applyMetadata() }
  :: d_step { LEADS(b) && end[b] < LEN -> LOG(b, end[b]) = myEpoch[b]; end[b]++ }
  :: d_step { LEADS(b) -> advanceWatermark() }
  :: d_step { FOLLOWS && !MATCHES -> truncate() }
  :: d_step { FOLLOWS && MATCHES -> fetch() }
  :: d_step { MAY_JOIN((b + 1) % 3) -> proposed[b] = myIsr[b] | BIT((b + 1) % 3) }
  :: d_step { MAY_JOIN((b + 2) % 3) -> proposed[b] = myIsr[b] | BIT((b + 2) % 3) }
  /* The controller accepts a proposal. */
  :: d_step { MAY_CHANGE && proposed[b] && myVersion[b] == version -> change(proposed[b], 0, NONE) }
  /* The broker is fenced, or too slow. */
  :: d_step { MAY_CHANGE && HAS(isr, b) -> change(isr & ~BIT(b), 0, NONE) }
  /* A clean election. */
  :: d_step { MAY_CHANGE && leader != b && (HAS(isr, b) || isr == 0 && HAS(elr, b)) -> change(isr | BIT(b), 0, b) }
  /* A dispute. */
  :: d_step {
       MAY_CHANGE && leader != b && myEpoch[b] == epoch && MAY_WIN_DISPUTE ->
       change(BIT(b), 0, b);
       disputed = L
     }
  :: d_step { MAY_CHANGE && !powerFailed && end[b] > 0 -> losePower() }
  od
}
