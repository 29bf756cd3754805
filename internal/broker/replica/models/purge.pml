/* Compaction, purges and the rebuilds that they cause. There are three replicas, and any that is complete can become the leader.
   The history is fixed, and all of it is committed:

     offset  0      1          2       3       4
     epoch   1      1          1       2       3
     record  value  tombstone  filler  filler  last

   Properties:
   - No replica has the value without its tombstone once it has passed the tombstone's offset.
   - No replica is rebuilt unless a tombstone has been purged.
   - No follower is told to truncate.

   Each WITHOUT_ option removes one rule, and must produce a counterexample. See ../DESIGN.md. */

#define LEN 5
#define VALUE 0
#define TOMBSTONE 1
#define MAX_EPOCH_CHANGES 3
#define NEVER 255

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define MAX(x, y) ((x) > (y) -> (x) : (y))
#define EPOCH(offset) ((offset) < 3 -> 1 : (offset) - 1)
#define AT_EPOCH_BOUNDARY(offset) (offset >= 2)

byte leader = 0, epochChanges;
byte end[3];
byte records[3], batches[3]; /* sets of offsets; an empty batch is in batches only */
byte epochs[3];              /* the set of epochs that the replica has seen in a batch */
byte purgedTo[3], purgeVersion[3];
byte copiedSince[3] = NEVER; /* the leader's purgeVersion when the log was last empty in this epoch */
bit everPurged;
hidden byte i, next;

inline check() {
  assert(end[b] <= TOMBSTONE || !HAS(records[b], VALUE) || HAS(records[b], TOMBSTONE))
}

inline remove(offset) {
  records[b] = records[b] & ~BIT(offset);
#ifdef WITHOUT_EPOCH_BOUNDARIES
  batches[b] = batches[b] & ~BIT(offset)
#else
  batches[b] = batches[b] & ~(AT_EPOCH_BOUNDARY(offset) -> 0 : BIT(offset))
#endif
}

inline purge() {
  remove(TOMBSTONE);
  purgedTo[b] = MAX(purgedTo[b], TOMBSTONE + 1);
  purgeVersion[b]++;
  everPurged = 1
}

/* rebuild stands for a whole rebuild up to its first fetch. rebuild.pml models the two logs. */
inline rebuild() {
  assert(everPurged);
  end[b] = 0;
  records[b] = 0;
  batches[b] = 0;
  epochs[b] = 0;
  purgedTo[b] = 0
}

#ifdef WITHOUT_PURGE_VERSION
#define COPIED_AFTER_LAST_PURGE (copiedSince[b] != NEVER)
#else
#define COPIED_AFTER_LAST_PURGE (copiedSince[b] == purgeVersion[leader])
#endif

#define GAP (next > end[b] || !HAS(records[leader], next))
#define SUSPICIOUS_GAP (GAP && end[b] < purgedTo[leader])

inline fetch() {
  /* The leader knows the follower's last epoch, or only later ones. */
  assert(end[b] == 0 || HAS(epochs[leader], EPOCH(end[b] - 1)) || epochs[leader] % BIT(EPOCH(end[b] - 1)) == 0);
  copiedSince[b] = (end[b] == 0 -> purgeVersion[leader] : copiedSince[b]);
  next = end[b];
  do
  :: !HAS(batches[leader], next) -> next++
  :: else -> break
  od;
  if
#ifndef WITHOUT_GAP_CHECK
  :: SUSPICIOUS_GAP && !COPIED_AFTER_LAST_PURGE -> rebuild()
#endif
  :: else ->
#ifndef WITHOUT_INHERITED_PURGES
     purgedTo[b] = (SUSPICIOUS_GAP -> MAX(purgedTo[b], purgedTo[leader]) : purgedTo[b]);
#endif
     batches[b] = batches[b] | BIT(next);
     records[b] = records[b] | (records[leader] & BIT(next));
     epochs[b] = epochs[b] | BIT(EPOCH(next));
     end[b] = next + 1
  fi;
  check()
}

/* lead restarts a broker and elects it. */
inline lead() {
  leader = b;
  epochChanges++;
  for (i : 0 .. 2) { copiedSince[i] = NEVER }
  purgeVersion[b] = 0;
#ifdef WITHOUT_STORED_PURGES
  purgedTo[b] = 0;
#endif
#ifdef WITHOUT_TRUST_IN_STORED_PURGES
  purgedTo[b] = end[b];
#endif
}

proctype broker(byte b) {
  do
  :: d_step { leader != b && end[b] < LEN -> fetch() }
  :: d_step { HAS(records[b], VALUE) && HAS(records[b], TOMBSTONE) -> remove(VALUE) }
  :: d_step { !HAS(records[b], VALUE) && HAS(records[b], TOMBSTONE) && end[b] > TOMBSTONE + 1 -> purge() }
  :: d_step { HAS(records[b], 2) && end[b] == LEN -> remove(2) }
  :: d_step { HAS(records[b], 3) && end[b] == LEN -> remove(3) }
  :: d_step { end[b] == LEN && epochChanges < MAX_EPOCH_CHANGES -> lead() }
  od
}

init {
  atomic {
    end[0] = LEN;
    records[0] = BIT(LEN) - 1;
    batches[0] = records[0];
    epochs[0] = BIT(1) | BIT(2) | BIT(3);
    run broker(0);
    run broker(1);
    run broker(2)
  }
}
