/* The membership of one Raft group whose replicas lose their logs and return.
 *
 * Three brokers each hold one replica. A leader adds and removes voters one at a time, down to a single one. A removed
 * replica deletes its log, as after a move or before a rebuild, and an empty one takes its place. A disk can be wiped
 * at any time. Any replica can stay stale for ever, as a follower or as a leader. An operator can force a recovery.
 *
 * The rule under test: each log has an id, a configuration names the log of each voter, and only that log campaigns,
 * votes or acknowledges entries for the voter. See docs/decisions/replica-identity.md.
 *
 * Properties: a committed entry never changes, and a term has at most one leader. A forced recovery may give up
 * entries, but none that a survivor knows to be committed.
 *
 * By default, a replica deletes its log just when the latest committed configuration has no vote for it. With MOVES,
 * it decides as a broker does after a move: from its own log, and from a removal that may be long out of date. A third
 * property then applies: every voter of the latest committed configuration still has its log.
 *
 * An election and a commit are one step each. With three brokers, a majority needs the response of only one peer, so a
 * delayed response has the effect of an immediate one and a replica that acts late. A leader may replicate to any
 * replica, so configurations name learners only with MOVES. Not modelled: pre-votes, timeouts and leases, which only
 * prevent elections.
 *
 * check: holds
 * check: holds -DENTRIES=4 -DWIPES=2 -DRECOVERIES=1
 * check: holds -DMOVES=1 -DTERMS=2
 * check: fails -DBUG=1  an empty replica takes the place of the broker's former log
 * check: fails -DBUG=2  it does not campaign in a former configuration, but still votes in it
 * check: fails -DBUG=3  it neither campaigns nor votes there, but a stale leader counts its acknowledgements
 * check: fails -DBUG=4 -DWIPES=1  a wiped disk keeps its identity
 * check: fails -DBUG=5 -DMOVES=1 -DTERMS=2  a voter deletes its log before its removal is committed
 * check: fails -DBUG=6 -DENTRIES=4 -DWIPES=2 -DRECOVERIES=1  a recovery continues from any survivor
 * check: fails -DBUG=7 -DENTRIES=4 -DWIPES=2 -DRECOVERIES=1  a recovery always makes its source the only voter
 * check: fails -DBUG=8 -DENTRIES=4 -DWIPES=2 -DRECOVERIES=1  a recovery overlooks that a removed voter can be elected
 * check: fails -DBUG=9 -DMOVES=1 -DTERMS=2  a leader promotes a learner that lacks the current configuration
 * check: fails -DBUG=10 -DMOVES=1 -DTERMS=2  a learner deletes its log
 */
#ifndef BUG
#define BUG 0
#endif
#ifndef ENTRIES
#define ENTRIES 5    /* the length of a log, without the initial configuration */
#endif
#ifndef TERMS
#define TERMS 3
#endif
#ifndef LOSSES
#define LOSSES 2     /* deleted and wiped logs in total; at most 2 */
#endif
#ifndef WIPES
#define WIPES 0
#endif
#ifndef RECOVERIES
#define RECOVERIES 0
#endif
#ifndef MOVES
#define MOVES 0      /* excludes WIPES and RECOVERIES */
#endif
#define N 3

/* A configuration has two bits for each broker: the id of the voter's log, or 0 if the broker has no vote. */
#define NAMED(config, b) (((config) >> (2 * (b))) & 3)
#define WITH(config, b, logId) (((config) & ~(3 << (2 * (b)))) | ((logId) << (2 * (b))))
#define IS_VOTER(config, b) (NAMED(config, b) != 0)
#define VOTERS(config) (IS_VOTER(config, 0) + IS_VOTER(config, 1) + IS_VOTER(config, 2))
#define INITIAL 21   /* all three brokers, each with log 1 */

/* With MOVES, it has a further bit for each broker, which is set for a learner. */
#define LEARNER(b) (64 << (b))
#if MOVES
#define CONFIG_BITS 9
#define Entry short
#else
#define CONFIG_BITS 6
#define Entry byte
#endif

/* An entry has its term in the top two bits, and a configuration in the others, or 0 for any other content. */
#define ENTRY(term, config) (((term) << CONFIG_BITS) | (config))
#define TERM_OF(entry) ((entry) >> CONFIG_BITS)
#define CONFIG_OF(entry) ((entry) & ((1 << CONFIG_BITS) - 1))

typedef Replica {
  Entry entry[ENTRIES + 1];  /* entry[0] is the initial configuration, which only the first logs know */
  byte last, commit, term;
  byte id;                   /* of this log */
  byte firstId;              /* of the first log on this disk */
  bool leads
}
Replica r[N];

/* The history that the properties refer to. */
Entry committed[ENTRIES + 1];
byte committedLast, termsWithLeader;
byte losses, wipes, recoveries;

/* Scratch variables, which are no part of the state. */
hidden byte i, j, at, count, ok;
hidden Entry config, former, other;

/* Whether broker b counts as the voter that the configuration names, for each thing that a voter does. */
#define IS_LOG(config, b) (NAMED(config, b) == r[b].id)
#define IS_DISK(config, b) (NAMED(config, b) >= r[b].firstId)
#define CAMPAIGNS(config, b) (BUG == 1 || BUG == 4 && r[b].firstId > 1 -> IS_FORMER(config, b) : IS_LOG(config, b))
#define VOTES(config, b) (BUG == 1 || BUG == 2 || BUG == 4 && r[b].firstId > 1 -> IS_FORMER(config, b) : IS_LOG(config, b))
#define ACKS(config, b) (BUG == 1 || BUG == 3 -> IS_DISK(config, b) : IS_LOG(config, b))
#define IS_FORMER(config, b) (BUG == 4 -> IS_VOTER(config, b) : IS_DISK(config, b))

/* After readConfig. A voter whose removal is not known to be committed still may (Raft thesis, section 4.2.2). */
#define MAY_CAMPAIGN(b) (CAMPAIGNS(config, b) || at > r[b].commit && CAMPAIGNS(former, b))
#define LAST_TERM(b) TERM_OF(r[b].entry[r[b].last])
/* The election restriction (Raft paper, section 5.4.1). */
#define IS_UP_TO_DATE(a, b) (LAST_TERM(a) > LAST_TERM(b) || LAST_TERM(a) == LAST_TERM(b) && r[a].last >= r[b].last)
#define HAS_ENTRY(b, a, index) (r[b].last >= (index) && ((index) == 0 || r[b].entry[index] == r[a].entry[index]))
/* The first leader's no-op is implied. */
#define HAS_COMMITTED_IN_TERM(a) (r[a].term == 1 || TERM_OF(r[a].entry[r[a].commit]) == r[a].term)
#define IN(set, b) (((set) >> (b)) & 1)

/* Sets config to the latest configuration in the log of b, at to its index, and former to the one before it. */
inline readConfig(b) {
  config = 0; former = 0; at = 0
  for (j : 0 .. r[b].last) {
    if
    :: CONFIG_OF(r[b].entry[j]) -> former = config; config = CONFIG_OF(r[b].entry[j]); at = j
    :: else
    fi
  }
}

inline truncateAfter(b, index) {
  do
  :: r[b].last > index -> r[b].entry[r[b].last] = 0; r[b].last--
  :: else -> break
  od
  skip
}

inline append(b, value) { r[b].last++; r[b].entry[r[b].last] = value }

inline follow(b, a) { r[b].term = r[a].term; r[b].leads = false }

inline becomeLeader(a, newTerm, newConfig) {
  assert(!IN(termsWithLeader, newTerm))
  termsWithLeader = termsWithLeader | 1 << newTerm
  r[a].term = newTerm; r[a].leads = true
  append(a, ENTRY(newTerm, newConfig))
}

inline loseLog(b) {
  truncateAfter(b, 0)
  r[b].entry[0] = 0; r[b].commit = 0; r[b].term = 0; r[b].leads = false; r[b].id++; losses++
}

/* Replica a campaigns in its next term, and those in the set receive its request. A lost election raises terms too. */
inline campaign(a, set) {
  readConfig(a)
  if
  :: r[a].term < TERMS && r[a].last < ENTRIES && MAY_CAMPAIGN(a) ->
     r[a].term++; r[a].leads = false; count = CAMPAIGNS(config, a); other = config
     for (i : 0 .. N - 1) {
       if
       :: i != a && IN(set, i) && IS_VOTER(other, i) && r[i].term < r[a].term ->
          follow(i, a); readConfig(i)
          /* Without ids, the only guard is that a replica without a configuration grants no vote. */
          count = count + (VOTES(other, i) && IS_UP_TO_DATE(a, i) && (config || BUG != 1 && BUG != 2))
       :: else
       fi
     }
     if
     :: 2 * count > VOTERS(other) -> becomeLeader(a, r[a].term, 0)
     :: else
     fi
  :: else
  fi
}

/* Leader a sends b the first entry that b lacks, or else its commit index. */
inline replicate(a, b) {
  follow(b, a); i = 0
  do
  :: i < r[a].last && HAS_ENTRY(b, a, i + 1) -> i++
  :: else -> break
  od
  if
  :: i < r[a].last ->
     assert(i >= r[b].commit)
     truncateAfter(b, i); i++; append(b, r[a].entry[i])
  :: else
  fi
  i = (i < r[a].commit -> i : r[a].commit)
  r[b].commit = (i > r[b].commit -> i : r[b].commit)
}

/* Leader a replaces the log of b by its committed prefix. Unlike an append, this compares no entries. */
inline installSnapshot(a, b) {
  follow(b, a); truncateAfter(b, 0)
  for (i : 1 .. r[a].commit) { append(b, r[a].entry[i]) }
  r[b].commit = r[a].commit
}

/* Leader a commits the last entry of its term that a majority has acknowledged. */
inline advanceCommit(a) {
  readConfig(a)
  for (at : r[a].commit + 1 .. r[a].last) {
    count = 0
    for (i : 0 .. N - 1) { count = count + (ACKS(config, i) && r[i].term == r[a].term && HAS_ENTRY(i, a, at)) }
    if
    :: 2 * count > VOTERS(config) && TERM_OF(r[a].entry[at]) == r[a].term -> r[a].commit = at
    :: else
    fi
  }
  for (i : 1 .. r[a].commit) {
    if
    :: i <= committedLast -> assert(committed[i] == r[a].entry[i])
    :: else -> committed[i] = r[a].entry[i]; committedLast = i
    fi
  }
  readConfig(a)
  r[a].leads = IS_VOTER(config, a) || at > r[a].commit
}

/* Leader a removes the voter b, or promotes the log of b if that has caught up. With MOVES, b first becomes a learner,
 * and needs only the current configuration: the commit index that it has caught up with may be an earlier one. */
inline changeMembership(a, b) {
  readConfig(a)
  if
  :: at <= r[a].commit && HAS_COMMITTED_IN_TERM(a) && r[a].last < ENTRIES ->
     if
     :: IS_VOTER(config, b) && VOTERS(config) > 1 -> append(a, ENTRY(r[a].term, WITH(config, b, 0)))
     :: MOVES && !IS_VOTER(config, b) && !(config & LEARNER(b)) -> append(a, ENTRY(r[a].term, config | LEARNER(b)))
     :: config & LEARNER(b) && r[b].term == r[a].term && (BUG == 9 || HAS_ENTRY(b, a, at)) ->
        append(a, ENTRY(r[a].term, WITH(config & ~LEARNER(b), b, r[b].id)))
     :: !MOVES && !IS_VOTER(config, b) && r[b].term == r[a].term && HAS_ENTRY(b, a, r[a].commit) ->
        append(a, ENTRY(r[a].term, WITH(config, b, r[b].id)))
     :: else
     fi
  :: else
  fi
}

inline readCommittedConfig() {
  config = INITIAL
  for (i : 1 .. committedLast) { config = (CONFIG_OF(committed[i]) -> CONFIG_OF(committed[i]) : config) }
}

/* The broker deletes the log of b while the committed configuration has no vote for it. */
inline discard(b) {
  readCommittedConfig()
  if
  :: r[b].last > 0 && !IS_VOTER(config, b) -> loseLog(b)
  :: else
  fi
}

/* A move: the broker has learned of some committed removal of b, and deletes the log unless that says it is a member. */
inline retire(b) {
  ok = false
  for (i : 1 .. committedLast) { ok = ok || CONFIG_OF(committed[i]) && !IS_VOTER(committed[i], b) }
  readConfig(b)
  if
  :: ok && !(BUG == 5 -> IS_LOG(config, b) : MAY_CAMPAIGN(b)) && (BUG == 10 || !(config & LEARNER(b))) -> loseLog(b)
  :: else
  fi
}

inline checkVotersHaveLogs() {
  readCommittedConfig()
  for (i : 0 .. N - 1) { assert(!IS_VOTER(config, i) || IS_LOG(config, i)) }
  skip
}

/* If no replica can be elected, the operator continues the group from a, in a term above all others. */
inline recover(a) {
  ok = r[a].last < ENTRIES; other = 0
  for (i : 0 .. N - 1) {
    readConfig(i); count = 0
    for (j : 0 .. N - 1) { count = count + (IS_LOG(config, j) && IS_UP_TO_DATE(i, j)) }
    ok = ok && !r[i].leads && !((BUG == 8 -> IS_LOG(config, i) : MAY_CAMPAIGN(i)) && 2 * count > VOTERS(config))
    other = (r[i].term > other -> r[i].term : other)
    /* Of the logs that hold all that the others know to be committed, a has the latest. */
    count = true
    for (j : 0 .. N - 1) { count = count && HAS_ENTRY(i, j, r[j].commit) }
    ok = ok && (BUG == 6 || HAS_ENTRY(a, i, r[i].commit) && (!count || IS_UP_TO_DATE(a, i)))
  }
  for (i : 1 .. TERMS) { other = (IN(termsWithLeader, i) && i > other -> i : other) }
  if
  :: ok && other < TERMS ->
     recoveries++
     do
     :: committedLast > 0 && !(r[a].last >= committedLast && r[a].entry[committedLast] == committed[committedLast]) ->
        committed[committedLast] = 0; committedLast--
     :: else -> break
     od
     /* Survivors that are a majority of a's configuration without a keep their votes. As learners they would copy
      * that configuration before the forced one, and could elect a leader of their own in between. */
     readConfig(a); former = 0
     for (i : 0 .. N - 1) { former = (i != a && IS_LOG(config, i) -> WITH(former, i, r[i].id) : former) }
     if
     :: 2 * VOTERS(former) > VOTERS(config) && BUG != 7 ->
        r[a].term = other + 1; append(a, ENTRY(r[a].term, WITH(former, a, r[a].id)))
     :: else -> becomeLeader(a, other + 1, WITH(0, a, r[a].id))
     fi
  :: else
  fi
}

/* The steps of replica a, whose peers are b and c. */
#define STEPS(a, b, c) \
  :: d_step { !r[a].leads -> campaign(a, 0) } \
  :: d_step { !r[a].leads -> campaign(a, 1 << b) } \
  :: d_step { !r[a].leads -> campaign(a, 1 << c) } \
  :: d_step { !r[a].leads -> campaign(a, 7) } \
  :: d_step { r[a].leads -> r[a].leads = false } \
  :: d_step { r[a].leads && r[b].term <= r[a].term -> replicate(a, b) } \
  :: d_step { r[a].leads && r[c].term <= r[a].term -> replicate(a, c) } \
  :: d_step { r[a].leads && r[b].term <= r[a].term && !HAS_ENTRY(b, a, r[a].commit) -> installSnapshot(a, b) } \
  :: d_step { r[a].leads && r[c].term <= r[a].term && !HAS_ENTRY(c, a, r[a].commit) -> installSnapshot(a, c) } \
  :: d_step { r[a].leads -> advanceCommit(a) } \
  :: d_step { r[a].leads -> changeMembership(a, a) } \
  :: d_step { r[a].leads -> changeMembership(a, b) } \
  :: d_step { r[a].leads -> changeMembership(a, c) } \
  :: d_step { losses < LOSSES && !MOVES -> discard(a) } \
  :: d_step { losses < LOSSES && MOVES -> retire(a) } \
  :: d_step { losses < LOSSES && wipes < WIPES -> loseLog(a); wipes++; r[a].firstId = r[a].id } \
  :: d_step { recoveries < RECOVERIES -> recover(a) }

active proctype group() {
  d_step {
    for (i : 0 .. N - 1) { r[i].entry[0] = INITIAL; r[i].term = 1; r[i].id = 1; r[i].firstId = 1 }
    r[0].leads = true; termsWithLeader = 1 << 1
  }
end:
  do
  STEPS(0, 1, 2)
  STEPS(1, 2, 0)
  STEPS(2, 0, 1)
  :: d_step { MOVES -> checkVotersHaveLogs() }
  od
}
