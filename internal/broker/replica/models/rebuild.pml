/* The rebuild of a follower that may still be in the ISR. The other replicas are reduced to a leader, which has every record.

   Property: while the follower is in the ISR, the log that it would use after an election or a crash has every committed record.

   Each WITHOUT_ option removes one rule, and must produce a counterexample. See ../DESIGN.md. */

#define LEN 3 /* records in a log */

byte leaderEnd, leaderHw;
byte acked; /* the offset up to which the leader counts the follower as having replicated */
bit inIsr = 1;

byte end; /* of the follower's log */
bit rebuilding;
byte replacementEnd, target;

byte committed;

inline check() { assert(!inIsr || end >= committed) }

inline discardReplacement() {
  rebuilding = 0;
  replacementEnd = 0;
  target = 0
}

inline startRebuild() {
  rebuilding = 1;
#ifndef WITHOUT_REACHING_THE_OLD_END
  target = end;
#endif
#ifdef WITHOUT_KEEPING_THE_OLD_LOG
  end = 0;
#endif
  check()
}

inline fetchIntoReplacement() {
#ifdef WITHOUT_IGNORING_THE_REPLACEMENT
  acked = replacementEnd;
#else
  acked = 0;
#endif
  replacementEnd = (replacementEnd < leaderEnd -> replacementEnd + 1 : replacementEnd)
}

inline swapLogs() {
  end = replacementEnd;
  discardReplacement();
  check()
}

inline advanceWatermark() {
  leaderHw++;
  committed = (leaderHw > committed -> leaderHw : committed);
  check()
}

/* A new leader starts with the high watermark that it had as a follower, which may be stale. */
inline changeLeader() {
  leaderHw = 0;
  acked = 0;
  discardReplacement()
}

active proctype partition() {
  do
  :: d_step { leaderEnd < LEN -> leaderEnd++ }
  :: d_step { leaderHw < leaderEnd && (!inIsr || acked > leaderHw) -> advanceWatermark() }
  :: d_step { !rebuilding -> acked = end; end = (end < leaderEnd -> end + 1 : end) }
  :: d_step { !rebuilding -> startRebuild() }
  :: d_step { rebuilding -> fetchIntoReplacement() }
  :: d_step { rebuilding && replacementEnd >= target && replacementEnd >= leaderHw -> swapLogs() }
  /* The follower crashes, or runs out of disk space. */
  :: d_step { rebuilding -> discardReplacement() }
  :: d_step { changeLeader() }
  :: d_step { inIsr -> inIsr = 0 }
  /* The follower joins the ISR. isr.pml has the exact conditions. */
  :: d_step { !inIsr && acked > 0 && acked >= committed -> inIsr = 1; check() }
  od
}
