/*
 * A search across shards while slots move, keys are written and the index changes.
 *
 * Each slot has one key, whose value counts its writes. The asked leader asks any shards, as its
 * map may be old. Each of them answers at a moment of its own, and the answer travels later. A
 * shard is one log. Only `deposed` keeps an earlier state, as a leader does that has been replaced.
 *
 * Each switch WITHOUT_... removes one rule. tests/model/run says what has to fail then.
 */

#ifndef MOVES
#define MOVES 2
#endif
#define SHARDS 3
#define SLOTS 2
#define ALL_SLOTS 3 /* as bits */
#define has(bits, slot) (((bits) >> (slot)) & 1)
#define NOBODY 9

typedef Shard {
  byte owned;        /* slots, as bits */
  byte value[SLOTS]; /* 0: it lacks the key */
  byte definition = 1 /* 0: the index is dropped */
};
Shard shard[SHARDS];
Shard deposed; /* of shard 0 */

mtype = {idle, copying, paused, ready, released, owning};
mtype step = idle;
byte sender = NOBODY, receiver = NOBODY, moving, moves;
byte acknowledged[SLOTS];
byte writes;

#define is_paused(s) (s == sender && (step == paused || step == ready))
#define is_ready(s) (s == receiver && (step == ready || step == released))
#define is_copied(s, slot) (s == sender && slot == moving && step == copying)

inline end_move() {
  step = idle;
  sender = NOBODY;
  receiver = NOBODY;
  moving = 0
}

inline begin_move(from, to) {
  if
  :: has(shard[from].owned, 0) -> moving = 0
  :: has(shard[from].owned, 1) -> moving = 1
  fi;
  sender = from;
  receiver = to;
  moves++;
  step = copying;
  shard[to].value[moving] = shard[from].value[moving]
}

#define may_send(s) (step == idle && moves < MOVES && shard[s].owned != 0)
#ifdef WITHOUT_EQUAL_DEFINITIONS_FOR_A_MOVE
#define may_receive true
#else
#define may_receive (shard[receiver].definition == shard[sender].definition)
#endif

proctype mover() {
end:
  do
  :: atomic { may_send(0) -> begin_move(0, 1) }
  :: atomic { may_send(0) -> begin_move(0, 2) }
  :: atomic { may_send(1) -> begin_move(1, 0) }
  :: atomic { may_send(2) -> begin_move(2, 1) }
  :: atomic { step == copying -> step = paused }
  :: atomic { step == paused && may_receive -> step = ready }
  :: atomic { step == paused || step == ready -> shard[receiver].value[moving] = 0; end_move() }
  :: atomic {
       step == ready -> step = released;
       shard[sender].owned = shard[sender].owned & ~(1 << moving)
     }
  :: atomic {
       step == released -> step = owning;
       shard[receiver].owned = shard[receiver].owned | (1 << moving)
     }
  :: atomic { step == owning -> shard[sender].value[moving] = 0; end_move() }
  od
}

inline store(s, slot, wanted) {
  shard[s].value[slot] = wanted;
  if
  :: is_copied(s, slot) -> shard[receiver].value[slot] = wanted
  :: else
  fi
}

#define may_write(s) (writes == 0 && has(shard[s].owned, 0) && !is_paused(s))
inline write(s) {
  writes++;
  acknowledged[0]++;
  store(s, 0, acknowledged[0])
}

/* A write, and an FT.ALTER that reaches the shards one at a time. */
proctype clients() {
end:
  do
  :: atomic { may_write(0) -> write(0) }
  :: atomic { may_write(1) -> write(1) }
  :: atomic { may_write(2) -> write(2) }
  :: atomic { shard[0].definition == 1 -> shard[0].definition = 2 }
  :: atomic { shard[0].definition > shard[1].definition -> shard[1].definition = 2 }
  :: atomic { shard[0].definition > shard[2].definition -> shard[2].definition = 2 }
  od
}

/* Takes the rows of one shard into the sums of the asked leader. */
inline answer_from(state) {
  named = state.owned;
  for (slot : 0 .. SLOTS - 1) {
#ifdef WITHOUT_HIDING
    shows = state.value[slot] != 0;
#else
    shows = state.value[slot] != 0 && has(state.owned, slot);
#endif
    if
    :: shows -> rows[slot]++; is_stale = is_stale || state.value[slot] < before[slot]
    :: else
    fi
  }
  is_mixed = is_mixed || (digest != 0 && digest != state.definition);
  digest = state.definition;
  shows = false
}

proctype search() {
  byte before[SLOTS], rows[SLOTS], covered, named, digest, s, slot;
  bool overlaps, is_mixed, is_stale, shows;
  atomic { before[0] = acknowledged[0]; before[1] = acknowledged[1] }
  /* Slots move with and against this order of the moments. */
  for (s : 0 .. SHARDS - 1) {
    if
    :: skip /* the map does not list it, or it is down */
    :: atomic { !is_paused(s) -> answer_from(shard[s]) }
#ifdef WITHOUT_SLOTS_OF_THE_MOMENT
       named = shard[s].owned
#endif
#ifdef WITHOUT_CONFIRMED_LEADERSHIP
    :: atomic { s == 0 -> answer_from(deposed) }
#endif
    fi;
    atomic {
      overlaps = overlaps || (covered & named) != 0;
      covered = covered | named;
      named = 0
    }
  }
  atomic {
    bool is_accepted = true;
#ifndef WITHOUT_ALL_SLOTS
    is_accepted = is_accepted && covered == ALL_SLOTS;
#endif
#ifndef WITHOUT_EACH_SLOT_ONCE
    is_accepted = is_accepted && !overlaps;
#endif
#ifndef WITHOUT_EQUAL_DIGESTS
    is_accepted = is_accepted && !is_mixed;
#endif
    bool never_partial = !is_accepted || (rows[0] != 0 && rows[1] != 0);
    bool never_twice = !is_accepted || (rows[0] < 2 && rows[1] < 2);
    bool sees_acknowledged_writes = !is_accepted || !is_stale;
    bool has_one_definition = !is_accepted || !is_mixed;
    assert(never_partial);
    assert(never_twice);
    assert(sees_acknowledged_writes);
    assert(has_one_definition)
  }
}

#ifdef WITHOUT_WAITING_AT_A_READY_RECEIVER
#define may_drop(s) (shard[s].definition != 0 && !is_paused(s))
#else
#define may_drop(s) (shard[s].definition != 0 && !is_paused(s) && !is_ready(s))
#endif
inline drop(s) {
  shard[s].definition = 0;
  for (slot : 0 .. SLOTS - 1) {
    if
    :: has(shard[s].owned, slot) -> store(s, slot, 0)
    :: else
    fi
  }
}
#define keeps(s, slot) (has(shard[s].owned, slot) && shard[s].value[slot] != 0)
#define keeps_any(s) (keeps(s, 0) || keeps(s, 1))

/* FT.DROPINDEX with DD, at the shards in any order. */
proctype drop_with_keys() {
  byte slot;
end:
  do
  :: atomic { may_drop(0) -> drop(0) }
  :: atomic { may_drop(1) -> drop(1) }
  :: atomic { may_drop(2) -> drop(2) }
  :: atomic {
       shard[0].definition + shard[1].definition + shard[2].definition == 0 ->
       bool deletes_all_keys = !keeps_any(0) && !keeps_any(1) && !keeps_any(2);
       assert(deletes_all_keys)
     }
  od
}

init {
  atomic {
    shard[0].owned = 1;
    shard[0].value[0] = 1;
    shard[1].owned = 2;
    shard[1].value[1] = 1;
    deposed.owned = 1;
    deposed.value[0] = 1;
    acknowledged[0] = 1;
    acknowledged[1] = 1;
    run mover();
#ifdef DROP
    run drop_with_keys()
#else
    run clients();
    run search()
#endif
  }
}
