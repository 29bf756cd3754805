/* A leader that has no heartbeat responses. Broker 0 leads epoch 1 and never learns of a later one, while the controller may be down or
   may elect another replica at any time. Fetches can be delayed without limit, as during a pause.

   Properties:
   - An acknowledged write is in the log of every later leader.
   - Broker 0 does not answer a read of its state that arrived after a later leader had committed a write.
   - A consumer is not told that a committed offset is out of range.

   The model has no time, so any fetch that has ever arrived counts as recent. That is why a fetch is not a lease.
   The code also requires a follower in the ISR. Only an unclean election, which is not modeled, makes that necessary.
   Each WITHOUT_ option removes one rule, and must produce a counterexample. See ../DESIGN.md. */

#define REPLICAS 4
#define LEN 1 /* records in a log */
#define NONE 255

#define BIT(b) (1 << (b))
#define HAS(set, b) (((set) >> (b)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define ALL(condition) (condition(1) && condition(2) && condition(3))

byte minIsr;
byte isr, proposed; /* broker 0's view */

/* The controller, which may have applied the proposal and may have removed replicas. */
byte eligible;      /* the ISR and the ELR */
byte leader = 0;
byte moved;         /* the brokers that have left epoch 1 */
bit superseded;     /* the later leader has committed a write */

/* Epoch 1. */
byte end[REPLICAS], hw, acknowledged;
byte request[REPLICAS] = NONE;  /* the offset of a fetch in flight */
byte response[REPLICAS] = NONE; /* the log end in a response in flight */
byte fetched[REPLICAS] = NONE;

/* A read of a coordinator, or of the end offset. */
bit reading, stale;
byte answered, confirmed; /* the followers that were sent a response since the read, and that have fetched again */

#ifdef WITHOUT_MAXIMAL_ISR
#define AWAITED isr
#else
#define AWAITED (isr | proposed)
#endif

#ifdef WITHOUT_MIN_ISR_FOR_READS
#define EXCLUDES_ELR true
#else
#define EXCLUDES_ELR (SIZE(isr) >= minIsr)
#endif

#ifdef WITHOUT_DOUBT_BEYOND_THE_LOG_END
#define OUT_OF_RANGE(offset) ((offset) > end[0])
#else
#define OUT_OF_RANGE(offset) false
#endif

#define HAS_FETCHED(r) (!HAS(AWAITED, r) || fetched[r] != NONE)
#define HAS_NEXT(r) (!HAS(AWAITED, r) || fetched[r] != NONE && fetched[r] > hw)
#define HAS_CONFIRMED(r) (!HAS(AWAITED, r) || HAS(confirmed, r))
#define SERVES ALL(HAS_FETCHED)

inline serveFetch(b) {
  fetched[b] = request[b];
  request[b] = NONE;
  response[b] = end[0];
#ifdef WITHOUT_A_ROUND_TRIP
  answered = answered | (reading -> BIT(b) : 0);
#endif
  confirmed = confirmed | answered & BIT(b);
  answered = answered | (reading -> BIT(b) : 0)
}

proctype follower(byte b) {
  do
  :: d_step { !HAS(moved, b) && request[b] == NONE && response[b] == NONE -> request[b] = end[b] }
  :: d_step { request[b] != NONE -> serveFetch(b) }
  :: d_step { !HAS(moved, b) && response[b] != NONE -> end[b] = response[b]; response[b] = NONE }
  :: d_step { leader == 0 && HAS(eligible, b) -> leader = b }
  :: d_step { leader != 0 && !HAS(moved, b) -> moved = moved | BIT(b) }
  /* The later leader commits a write with an ISR of brokers that follow it. */
  :: d_step { leader == b && HAS(moved, b) && SIZE(moved) >= minIsr -> superseded = 1 }
  :: d_step { leader == b && HAS(moved, b) -> assert(end[b] >= acknowledged) }
  /* Broker 0 proposes to add this follower. */
  :: d_step { !proposed && !HAS(isr, b) && fetched[b] != NONE && fetched[b] >= hw -> proposed = BIT(b) }
  :: d_step { leader == 0 && HAS(proposed, b) -> eligible = eligible | BIT(b) }
  od
}

proctype oldLeader() {
  do
  :: d_step {
       SERVES && SIZE(isr) >= minIsr && end[0] < LEN ->
       end[0]++;
#ifdef WITHOUT_REPLICATION_OF_ACKS_1
       acknowledged = end[0]
#endif
     }
  :: d_step { SIZE(isr) >= minIsr && hw < end[0] && ALL(HAS_NEXT) -> hw++; acknowledged = (hw > acknowledged -> hw : acknowledged) }
  :: d_step { SERVES && EXCLUDES_ELR && !reading -> reading = 1; stale = superseded }
#ifdef WITHOUT_CONFIRMED_READS
  :: d_step { reading -> assert(!stale) }
#else
  :: d_step { reading && ALL(HAS_CONFIRMED) -> assert(!stale); reading = 0; answered = 0; confirmed = 0 }
#endif
  /* A consumer that has read the later leader's write fetches the next offset. */
  :: d_step { SERVES && superseded -> assert(!OUT_OF_RANGE(end[leader] + 1)) }
  od
}

init {
  atomic {
    if
    :: minIsr = 1; isr = 1; eligible = 1
    :: minIsr = 1; isr = 3; eligible = 3
    :: minIsr = 2; isr = 7; eligible = 7
    :: minIsr = 2; isr = 1; eligible = 3 /* broker 1 is in the ELR */
    fi;
    run oldLeader();
    run follower(1);
    run follower(2);
    run follower(3)
  }
}
