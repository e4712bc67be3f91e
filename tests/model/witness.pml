/*
 * Two data nodes and a witness: elections, trimming, doubt, and the hand-over through the witness.
 *
 * A run has two phases. During the faults any step may happen, or never happen, which covers lost
 * messages, partitions and nodes that are down. Then the faults stop, one node may stay down, and
 * the others take every step that they can. That has to end with a data voter that leads.
 *
 * An election is one step, and so is a record's way to a follower's disk. A deposed leader then
 * reaches no follower, so one variable names the leader. There is no time: a timer may fire
 * whenever no leader is known, but waiting until a stalled transfer times out counts as no
 * progress. The members do not change, and every claim is known.
 *
 * Each switch WITHOUT_... removes one rule. tests/model/run says what has to fail then.
 */

/* The bounds hold during the faults. Two more terms have to be enough afterwards. */
#ifndef TERMS
#define TERMS 3
#endif
#ifndef WRITES
#define WRITES 2
#endif
#ifndef LOSSES
#define LOSSES 1 /* how often a disk loses acknowledged records */
#endif
#define MAX_TERM (TERMS + 2)
#define MAX_LSN (MAX_TERM + WRITES)

#define WITNESS 2 /* 0 and 1 are the data nodes */
#define NOBODY 3
#define STALLED 255

typedef Node {
  byte log[MAX_LSN + 1]; /* the term of each record from lsn 1 on, also if trimmed; 0 after them */
  byte last;             /* the lsn of the last record */
  byte trimmed;          /* the log no longer has the records up to here */
  byte snapshot;         /* the cut of the synced snapshot */
  byte incoming;         /* the cut of a snapshot on its way here; STALLED if its sender is gone */
  byte claim;            /* the position up to which it may have acknowledged lost records */
  bool no_keys;          /* the snapshot is empty */
  bool no_room           /* the disk is full, and takes no more records from a leader */
};

Node node[3];
byte term;
byte leader = NOBODY;
byte down = NOBODY;
byte writes, losses;
byte used_room; /* the witness's elections with a full disk, counted only if they are limited */
bool faults = true;

/* What only the checks know. The answered writes are among the committed records. */
byte history[MAX_LSN + 1];
byte committed;
byte acknowledged; /* by the witness, and neither replaced by a leader nor lost by its disk */

hidden byte i, j;

/* The properties. Each is computed just before its assertion, so that a failure names it. */
hidden byte leader_has_all_committed, witness_has_all_acknowledged, witness_makes_only_no_ops;
hidden byte hand_over_chooses_data_voter, data_voter_leads, terms_stop_growing;
#define REQUIRE(property, condition) property = (condition); assert(property)

#define POSITION(n) (node[n].log[node[n].last] * 16 + node[n].last)
#define MATCHES(n, lsn) (node[n].log[lsn] == node[leader].log[lsn])
#define HAS_EVERYTHING(n) MATCHES(n, node[leader].last)
#define NO_GAP(n) (node[n].trimmed <= node[n].snapshot && !node[n].no_keys)
#define SOUND(n) (node[n].claim == 0)

/* The rules. */

#ifdef WITHOUT_DOUBT
#define DOUBTS(voter, candidate) false
#else
#define DOUBTS(voter, candidate) (POSITION(candidate) < node[voter].claim)
#endif
#define ACCEPTS(voter, candidate) (voter != down && POSITION(candidate) >= POSITION(voter))
#define GRANTS(voter, candidate) (ACCEPTS(voter, candidate) && !DOUBTS(voter, candidate))
#define MAJORITY_FOR(n) (GRANTS(0, n) + GRANTS(1, n) + GRANTS(WITNESS, n) >= 2)

#ifdef WITHOUT_ELECTION_BY_EVERYONE
#define EVERYONE_FOR(n) false
#else
#define EVERYONE_FOR(n) (ACCEPTS(0, n) && ACCEPTS(1, n) && ACCEPTS(WITNESS, n))
#endif

#define DATA_NODE_CAMPAIGNS(n) (n != down && !node[n].no_room && node[n].incoming == 0)
#define WITNESS_REFUSES(n) (DATA_NODE_CAMPAIGNS(n) && POSITION(n) < POSITION(WITNESS))

/* The witness campaigns when it has refused a data node, and at last by its own timer. */
#if defined(WITHOUT_WITNESS_CAMPAIGN)
#define WITNESS_WANTS false
#elif defined(WITHOUT_FALLBACK_TIMER)
#define WITNESS_WANTS (WITNESS_REFUSES(0) || WITNESS_REFUSES(1))
#elif defined(WITHOUT_CAMPAIGN_WHILE_RECEIVING)
#define WITNESS_WANTS (node[WITNESS].incoming == 0)
#else
#define WITNESS_WANTS true
#endif

/* How many elections fit on its full disk. It may be elected again before it has handed over. */
#if defined(WITHOUT_ROOM_FOR_AN_ELECTION)
#define ROOM 0
#elif defined(WITHOUT_ROOM_FOR_A_SECOND_ELECTION)
#define ROOM 1
#else
#define ROOM MAX_TERM
#endif

#define WITNESS_CAMPAIGNS \
  (down != WITNESS && WITNESS_WANTS && (!node[WITNESS].no_room || used_room < ROOM))
#define CAMPAIGNS(n) (n == WITNESS -> WITNESS_CAMPAIGNS : DATA_NODE_CAMPAIGNS(n))

/* Who may get TIMEOUT-NOW. A target that cannot campaign ignores it, so the leader takes turns. */
#if defined(WITHOUT_HAND_OVER)
#define TARGET(n) (n != WITNESS && leader != WITNESS)
#elif defined(WITHOUT_DATA_VOTER_AS_TARGET)
#define TARGET(n) true
#elif defined(WITHOUT_TURNS_AMONG_TARGETS)
#define TARGET(n) (n == 0 || n == 1 && (leader == 0 || down == 0 || !HAS_EVERYTHING(0)))
#else
#define TARGET(n) (n != WITNESS)
#endif

#ifdef WITHOUT_REFUSING_WRITES
#define TAKES_WRITES(n) true
#else
#define TAKES_WRITES(n) (n != WITNESS)
#endif

/* Progress with one data node needs a sound witness: a doubtful one may refuse every log. */
#ifdef WITHOUT_SOUND_WITNESS
#define SOUND_WITH_WITNESS(n) SOUND(n)
#else
#define SOUND_WITH_WITNESS(n) (SOUND(n) && SOUND(WITNESS))
#endif

/* The steps. */

inline check_safety() {
  for (i : 1 .. committed) {
    REQUIRE(leader_has_all_committed,
            leader == NOBODY || NO_GAP(leader) && node[leader].log[i] == history[i])
  }
  REQUIRE(witness_has_all_acknowledged, NO_GAP(WITNESS) && node[WITNESS].last >= acknowledged)
}

inline truncate(n, lsn) {
  for (i : lsn + 1 .. MAX_LSN) { node[n].log[i] = 0 }
  node[n].last = lsn
}

inline append(n) {
  node[n].last++;
  node[n].log[node[n].last] = term
}

inline depose() {
  for (i : 0 .. WITNESS) { node[i].incoming = (node[i].incoming == 0 -> 0 : STALLED) }
  leader = NOBODY
}

/* The winner drops a transfer and appends the no-op, which is beyond any claim. */
inline elect(n) {
  depose();
  term++;
  REQUIRE(terms_stop_growing, term <= MAX_TERM);
  leader = n;
  node[n].incoming = 0;
  node[n].claim = 0;
  used_room = used_room + (node[n].no_room && ROOM < MAX_TERM);
  append(n);
  acknowledged = (n == WITNESS -> node[n].last : acknowledged)
}

/* The follower's whole log is synced and matches the leader's. The two are a majority. */
inline acknowledge(n) {
  acknowledged = (n == WITNESS -> node[n].last : acknowledged);
  node[n].claim = (POSITION(n) >= node[n].claim -> 0 : node[n].claim);
  if
  :: node[n].log[node[n].last] == term && node[n].last > committed ->
    committed = node[n].last;
    for (i : 1 .. committed) { history[i] = node[n].log[i] }
  :: else
  fi
}

/*
 * The first record that the follower lacks replaces what it has from there on. A new leader ends
 * the transfer of an earlier one, which would keep a data node from campaigning.
 */
inline ship_record(n) {
#ifndef WITHOUT_DROPPING_A_STALLED_TRANSFER
  node[n].incoming = (node[n].incoming == STALLED -> 0 : node[n].incoming);
#endif
  j = 1;
  do
  :: MATCHES(n, j) -> j++
  :: else -> break
  od;
  truncate(n, j);
  node[n].log[j] = node[leader].log[j];
  acknowledge(n)
}

/* The file is synced. The log stays if it contains the cut, as it does after a fetch. */
inline store_snapshot(n) {
  j = node[n].incoming;
  node[n].incoming = 0;
  node[n].snapshot = j;
#ifdef WITHOUT_SENDING_THE_STORED_SNAPSHOT
  node[n].no_keys = (leader == WITNESS);
#endif
  if
  :: MATCHES(n, j) ->
#ifdef WITHOUT_KEEPING_THE_LOG
    truncate(n, j);
#endif
    skip
  :: else ->
    truncate(n, j);
    for (i : 1 .. j) { node[n].log[i] = node[leader].log[i] }
    node[n].trimmed = j;
    acknowledge(n)
  fi
}

#define FOLLOWS(n) (leader != NOBODY && leader != n && n != down && !node[n].no_room)
#define MAY_ELECT (!faults || term < TERMS)

/*
 * The data nodes are alike, so node 0 is the first of them to take a step during the faults. After
 * the faults, the run ends when a data voter leads.
 */
#define UNUSED(n) (node[n].last + node[n].claim + node[n].incoming == 0)
#define MAY_STEP (faults -> _pid != 1 || !UNUSED(0) || !UNUSED(1) : leader >= WITNESS)

active [3] proctype Voter() provided (MAY_STEP) {
#define me _pid
end:
  do
  :: d_step { /* An election. */
      leader == NOBODY && MAY_ELECT && CAMPAIGNS(me) && (MAJORITY_FOR(me) || EVERYONE_FOR(me)) ->
      elect(me);
      check_safety()
    }
  :: d_step { /* TIMEOUT-NOW arrives. */
      FOLLOWS(me) && MAY_ELECT && TARGET(me) && HAS_EVERYTHING(me) && CAMPAIGNS(me) &&
      MAJORITY_FOR(me) ->
      REQUIRE(hand_over_chooses_data_voter, me != WITNESS);
      elect(me);
      check_safety()
    }
  :: d_step { /* A client writes. */
      faults && leader == me && TAKES_WRITES(me) && writes < WRITES ->
      REQUIRE(witness_makes_only_no_ops, me != WITNESS);
      writes++;
      append(me)
    }
  :: d_step { /* A record arrives, also during a transfer. */
      FOLLOWS(me) && !HAS_EVERYTHING(me) && MATCHES(me, node[leader].trimmed) ->
      ship_record(me);
      check_safety()
    }
  :: d_step { /* The leader's log begins too late, so it starts to send its snapshot. */
      FOLLOWS(me) && !MATCHES(me, node[leader].trimmed) &&
      node[me].incoming != node[leader].snapshot ->
      node[me].incoming = node[leader].snapshot
    }
  :: d_step { /* The witness starts to fetch a snapshot whose cut it has committed. */
      me == WITNESS && FOLLOWS(me) && node[me].incoming == 0 &&
      node[leader].snapshot > node[me].snapshot && MATCHES(me, node[leader].snapshot) ->
      node[me].incoming = node[leader].snapshot;
#ifdef WITHOUT_STORING_BEFORE_TRIMMING
      node[me].trimmed = node[me].incoming;
#endif
      check_safety()
    }
  :: d_step { /* A transfer ends. */
      FOLLOWS(me) && node[me].incoming != 0 && node[me].incoming != STALLED ->
      store_snapshot(me);
      check_safety()
    }
  :: d_step { /* Only after two losses may progress wait until a stalled transfer times out. */
      me != WITNESS && node[me].incoming == STALLED && SOUND(0) + SOUND(1) + SOUND(WITNESS) < 2 ->
      node[me].incoming = 0
    }
  :: d_step { /* The log is trimmed. */
      me != down && node[me].trimmed < node[me].snapshot ->
      node[me].trimmed = node[me].snapshot;
      check_safety()
    }
  :: d_step { /* A data node writes a snapshot, and trims. That matters only once it leads. */
      me != WITNESS && leader == me && node[me].snapshot < committed ->
      node[me].snapshot++;
      node[me].trimmed = node[me].snapshot;
      check_safety()
    }
  od
}

/* The node restarts with its records up to `lsn`. A snapshot beyond that is lost too. */
inline lose_records(n, lsn) {
  losses++;
  if
  :: leader == n -> depose()
  :: else
  fi;
  node[n].claim = (POSITION(n) > node[n].claim -> POSITION(n) : node[n].claim);
  node[n].incoming = 0;
  truncate(n, lsn);
  node[n].snapshot = (lsn == 0 -> 0 : node[n].snapshot);
  node[n].trimmed = (lsn == 0 -> 0 : node[n].trimmed);
  acknowledged = (n == WITNESS -> lsn : acknowledged);
  /* No protocol keeps a record whose last copy is lost. */
  do
  :: committed > 0 && node[0].log[committed] != history[committed] &&
     node[1].log[committed] != history[committed] &&
     node[WITNESS].log[committed] != history[committed] ->
    history[committed] = 0;
    committed--
  :: else -> break
  od;
  check_safety()
}

active [3] proctype Fault() provided (faults) {
#define victim (_pid - 3)
end:
  do
  :: d_step { leader == victim -> depose() }
  :: d_step { node[victim].incoming != 0 -> node[victim].incoming = 0 }
#ifndef ONLY_SAFETY /* A full disk only rules steps out. */
  :: d_step { victim == WITNESS && !node[victim].no_room -> node[victim].no_room = true }
#endif
  :: d_step {
      losses < LOSSES && node[victim].last > node[victim].snapshot ->
      j = node[victim].last - 1;
      lose_records(victim, j)
    }
  :: d_step { losses < LOSSES && node[victim].last > 0 -> lose_records(victim, 0) }
  od
}

/*
 * The faults stop while no data voter leads. All nodes are up, or one is down or full beside two
 * that are sound. Steps that go on for ever are an acceptance cycle, and fail too.
 */
#ifndef ONLY_SAFETY
active proctype Progress() {
  atomic {
    leader >= WITNESS;
    if
    :: down = NOBODY
    :: SOUND_WITH_WITNESS(1) -> down = 0
    :: SOUND_WITH_WITNESS(1) -> node[0].no_room = true
    :: SOUND_WITH_WITNESS(0) -> down = 1
    :: SOUND_WITH_WITNESS(0) -> node[1].no_room = true
    :: SOUND(0) && SOUND(1) && leader == NOBODY -> down = WITNESS
    fi;
    faults = false;
    writes = 0; /* The counters no longer matter, and would multiply the states. */
    losses = 0
  }
accept_waiting:
  atomic { timeout -> REQUIRE(data_voter_leads, leader < WITNESS) }
}
#endif
