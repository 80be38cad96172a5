/*
 * Rollback detection among three nodes that form one Raft group; see docs/internals/bootstrap.md.
 *
 * Node 0 restarts, and its data directory is copied and restored. Only its lineage is tracked, since those of the other
 * nodes always continue. Any response may be lost. A node that is down or unreachable is one that takes no step for a
 * while, so a witness may return at any time, and node 0 may run before it has met any peer. Raft is reduced to its
 * effect: two connected nodes merge their logs, and may commit a write.
 *
 * Properties:
 *   1. No node is quarantined without a restore, and only the restored one is ROLLED_BACK.
 *   2. A node never replicates with a peer that has a write which both acknowledged, and the node has lost.
 *   3. Two nodes whose logs have diverged never replicate with each other.
 *   4. If two such nodes compare lineages, one is quarantined. After a single restore, it reports DIVERGED.
 *   5. A single restore quarantines at most one node, so the group keeps its majority.
 *
 * check: holds -DRESTORES=2 -DSTARTS=3
 * check: holds -DRESTORES=2 -DHOT=1
 * check: holds -DDELAY=1
 * check: holds -DDELAY=1 -DHOT=1 -DSTARTS=1
 * check: fails -DBUG=1  two starts with the same number count as the same start
 * check: fails -DBUG=2 -DHOT=1 -DSTARTS=1  a start may begin below a remembered journal position
 * check: fails -DBUG=3 -DHOT=1 -DSTARTS=1  peers do not sample journal positions
 * check: fails -DBUG=4  partners are not recorded
 * check: fails -DBUG=5  a peer records itself as a partner of the restored node
 * check: fails -DBUG=6  the restored node records a partner that does not remember its start
 * check: fails -DBUG=7  an admission leaves silent peers connected
 * check: fails -DBUG=8  an admission leaves a known witness connected
 * check: fails -DBUG=9  a node admits a witness that has not seen the partners of the restored node
 * check: fails -DBUG=10  a witness ignores a fork that it hears of from a third node
 * check: fails -DBUG=11  a node also gives way to the earlier of two branches
 * check: fails -DBUG=12  a diverged witness still tells the restored node what it remembers
 * check: fails -DBUG=13  a restored node with partners gives way before the witness has decided
 * check: fails -DBUG=14 -DDELAY=1  a late response counts as informed of the partners that were added since
 * check: fails -DBUG=15 -DRESTORES=2 -DHOT=1  only time orders two branches, although the original was put back
 */
#ifndef BUG
#define BUG 0
#endif
#ifndef HOT /* 1: a copy may also be taken while the node runs, and peers sample its position after each write */
#define HOT 0
#endif
#ifndef DELAY /* 1: after a restore, one response at a time may be overtaken by any other events */
#define DELAY 0
#endif
#ifndef RESTORES
#define RESTORES 1
#endif
#ifndef STARTS /* of node 0 after its first, at most 4; a cold copy and a restore each take one */
#define STARTS 2
#endif
#define WRITES 2

#define HAS(set, id) (((set) >> (id)) & 1)
#define FIRST(starts) (HAS(starts, 2) -> 2 : (HAS(starts, 3) -> 3 : (HAS(starts, 4) -> 4 : 5)))
#define SIZE(log) (HAS(log, 0) + HAS(log, 1))

mtype = { ACTIVE, ROLLED_BACK, DIVERGED }; /* the status of a node */
mtype = { CONTINUES, BEHIND, FORKED };     /* LineageRelation */
/*
 * The admission of a peer. A restore takes longer than the interval at which nodes in contact exchange all lineages, so
 * an admitted peer that has not done so since the last restore is silent.
 */
mtype = { REJECTED, SILENT, IN_CONTACT };

/* DirectoryLineage. The ids of starts grow with time, so an id also stands for the start's number and time. */
typedef Lineage {
  byte starts = 2; /* a set of ids, at first {1} */
  byte lastStart = 1;
  byte position;
  byte partners[3] = 1 /* by peer, the last start in which node 0 could replicate with it */
}

typedef Directory {
  byte log;     /* a set of writes; its size is the journal position */
  Lineage known /* the lineage of node 0, as far as this directory knows it */
}

typedef Node {
  mtype status = ACTIVE;
  Directory disk;
  mtype admission[3] = IN_CONTACT;
  byte witnesses;   /* the set of peers that remember a state which the known lineage has lost */
  byte acknowledged /* a set of writes; only the properties read it */
}

/* NodeState. */
typedef Message {
  byte from, to;
  bool isRunning;  /* the sender has finished its rollback check */
  bool isEvicted;  /* the sender then tells only its own lineage */
  bool isInformed; /* the sender had seen all partners that the receiver knows of */
  Lineage known
}

Node node[3];
Directory copy;
byte startPosition[6]; /* by start, the journal position that it recovered */
byte latestStart = 1, writes, copies, restores;
Message delayed;
bool isDelayed;

/* These hold values only within one d_step. */
hidden Message message;
hidden Directory replaced;
hidden byte relation, forkStart, rivalStart, isLater, hasPartners, isCurrent, mayAdmit, merged, p, q;
/* Never written. Variables that are no longer needed are reset to these, so that equal states look equal. */
hidden Message noMessage;
hidden Directory noDirectory;

#define KNOWN(n) node[n].disk.known
#define IS_QUARANTINED(n) (node[n].status != ACTIVE)
#define ARE_CONNECTED(m, n) (node[m].admission[n] != REJECTED && node[n].admission[m] != REJECTED)
#define HAS_PARTNER(lineage, n) (lineage.partners[n] == lineage.lastStart)
#define HAS_PARTNERS_SINCE(lineage, id) (lineage.partners[1] >= id || lineage.partners[2] >= id)
#define LACKS(m, n) (node[n].disk.log & ~node[m].disk.log)
#define HAVE_DIVERGED(m, n) (LACKS(m, n) && LACKS(n, m))

/* ---- Promela cannot assign a structure. ---- */

inline copyLineage(target, source) {
  target.starts = source.starts;
  target.lastStart = source.lastStart;
  target.position = source.position;
  target.partners[1] = source.partners[1];
  target.partners[2] = source.partners[2]
}

inline copyDirectory(target, source) {
  target.log = source.log;
  copyLineage(target.known, source.known)
}

inline copyMessage(target, source) {
  target.from = source.from;
  target.to = source.to;
  target.isRunning = source.isRunning;
  target.isEvicted = source.isEvicted;
  target.isInformed = source.isInformed;
  copyLineage(target.known, source.known)
}

/* ---- LineageRelation and LineageStore ---- */

/* Sets relation, and for a fork isLater and hasPartners, which describe the presented branch. */
inline compare(remembered, presented) {
  forkStart = FIRST(presented.starts & ~remembered.starts);
  rivalStart = FIRST(remembered.starts & ~presented.starts);
  hasPartners = HAS_PARTNERS_SINCE(presented, forkStart);
  if
  :: presented.starts == remembered.starts ->
     relation = (presented.position >= remembered.position -> CONTINUES : BEHIND)
  :: presented.lastStart < remembered.lastStart && HAS(remembered.starts, presented.lastStart) ->
     relation = BEHIND
  :: presented.lastStart > remembered.lastStart && HAS(presented.starts, remembered.lastStart) ->
     relation = (startPosition[forkStart] >= remembered.position || BUG == 2 -> CONTINUES : FORKED);
     isLater = true
  :: else -> /* each has a start that the other lacks */
     relation = (BUG == 1 -> CONTINUES : FORKED);
     isLater = startPosition[forkStart] < startPosition[rivalStart] && !HAS_PARTNERS_SINCE(remembered, rivalStart);
     isLater = (isLater && BUG != 15) || forkStart > rivalStart
  fi
}

inline addPartner(self, partner, startId) {
  if
  :: startId > KNOWN(self).partners[partner] ->
     KNOWN(self).partners[partner] = startId;
     delayed.isInformed = delayed.isInformed && (delayed.to != self || BUG == 14)
  :: else
  fi
}

inline remember(self) {
  KNOWN(self).starts = message.known.starts;
  KNOWN(self).lastStart = message.known.lastStart;
  KNOWN(self).position = message.known.position;
  addPartner(self, 1, message.known.partners[1]);
  addPartner(self, 2, message.known.partners[2])
}

/* ---- RollbackDetector ---- */

inline disconnect(n) {
  for (p : 0 .. 2) {
    node[n].admission[p] = REJECTED;
    node[p].admission[n] = REJECTED
  }
}

inline evict(n, cause) {
  printf("  node %d is %e\n", n, cause);
  assert(restores > 0 && (cause == DIVERGED || n == 0)); /* property 1 */
  assert(restores > 1 || !(IS_QUARANTINED(0) || IS_QUARANTINED(1) || IS_QUARANTINED(2))); /* property 5 */
  node[n].status = cause;
  disconnect(n)
}

/* Node 0 learns what a peer remembers of it. */
inline checkOwn() {
  compare(message.known, KNOWN(0));
  isCurrent = relation == CONTINUES;
  if
  :: relation == BEHIND -> evict(0, ROLLED_BACK)
  :: relation == FORKED && (message.isInformed || !hasPartners || BUG == 13) -> evict(0, ROLLED_BACK)
  :: else
  fi
}

/* A peer hears from node 0. With three nodes, node 0 and one partner are a majority, so a witness gives way to them. */
inline checkSender(self) {
  compare(KNOWN(self), message.known);
  isCurrent = relation == CONTINUES;
  if
  :: relation == CONTINUES && message.isRunning -> remember(self)
  :: relation == FORKED && hasPartners -> evict(self, DIVERGED)
  :: else
  fi
}

/* A peer hears of node 0 from the other peer. Either of them may be the witness. */
inline checkThirdParty(self, peer) {
  compare(KNOWN(self), message.known);
  if
  :: relation == CONTINUES -> remember(self)
  :: relation == FORKED && (isLater || BUG == 11) && hasPartners && BUG != 10 -> evict(self, DIVERGED)
  :: else
  fi;
  compare(message.known, KNOWN(self));
  if
  :: relation == FORKED && isLater ->
     node[self].witnesses = node[self].witnesses | 1 << peer;
     mayAdmit = message.isInformed || !hasPartners || BUG == 9
  :: else
  fi
}

/* Clears mayAdmit unless the lineage of node 0 has the partnership. */
inline recordPartner(self, peer) {
  if
  :: self == 0 && BUG != 4 ->
     mayAdmit = message.known.lastStart == KNOWN(0).lastStart || BUG == 6;
     if
     :: mayAdmit -> addPartner(0, peer, KNOWN(0).lastStart)
     :: else
     fi
  :: peer == 0 && BUG == 5 -> addPartner(self, self, message.known.lastStart)
  :: peer == 0 && BUG != 4 && BUG != 5 -> mayAdmit = HAS_PARTNER(message.known, self)
  :: else
  fi
}

inline admit(self, peer) {
  printf("  node %d admits node %d\n", self, peer);
  for (p : 0 .. 2) {
    if
    :: node[self].admission[p] == SILENT && BUG != 7 -> node[self].admission[p] = REJECTED
    :: peer == 0 && HAS(node[self].witnesses, p) && BUG != 8 -> node[self].admission[p] = REJECTED
    :: else
    fi
  }
  node[self].admission[peer] = IN_CONTACT
}

inline accept(self, peer, isSelfRunning) {
  if
  :: node[self].admission[peer] != REJECTED -> node[self].admission[peer] = IN_CONTACT
  :: node[self].admission[peer] == REJECTED && isSelfRunning ->
     recordPartner(self, peer);
     if
     :: mayAdmit -> admit(self, peer)
     :: else
     fi
  :: else
  fi
}

inline receive(self, peer, isSelfRunning) {
  isCurrent = true;
  mayAdmit = true;
  if
  :: peer == 0 -> checkSender(self)
  :: self == 0 && (!message.isEvicted || BUG == 12) -> checkOwn()
  :: self != 0 && peer != 0 && !message.isEvicted -> checkThirdParty(self, peer)
  :: else
  fi;
  if
  :: isCurrent && message.isRunning && !IS_QUARANTINED(self) -> accept(self, peer, isSelfRunning)
  :: else
  fi
}

inline compose(sender, receiver, isSenderRunning, isResponse) {
  message.from = sender;
  message.to = receiver;
  message.isRunning = isSenderRunning && !IS_QUARANTINED(sender);
  message.isEvicted = IS_QUARANTINED(sender);
  message.isInformed = isResponse;
  copyLineage(message.known, KNOWN(sender))
}

/* ---- The operator, the network and Raft ---- */

inline dropDelayed() {
  isDelayed = false;
  copyMessage(delayed, noMessage)
}

inline start() {
  disconnect(0);
  if
  :: isDelayed && (delayed.from == 0 || delayed.to == 0) -> dropDelayed()
  :: else
  fi;
  node[0].status = ACTIVE;
  latestStart++;
  startPosition[latestStart] = KNOWN(0).position;
  KNOWN(0).starts = KNOWN(0).starts | 1 << latestStart;
  KNOWN(0).lastStart = latestStart
}

inline takeCopy() {
  copies++;
  copyDirectory(copy, node[0].disk)
}

/* If the replaced directory is kept, a second restore puts it back. */
inline restore(keepsReplaced) {
  restores++;
  copyDirectory(replaced, node[0].disk);
  copyDirectory(node[0].disk, copy);
  if
  :: keepsReplaced -> copyDirectory(copy, replaced)
  :: restores == RESTORES -> copyDirectory(copy, noDirectory); copies = RESTORES
  :: else
  fi;
  dropDelayed();
  for (p : 1 .. 2) {
    for (q : 1 .. 2) { node[p].admission[q] = (p == q || node[p].admission[q] == REJECTED -> REJECTED : SILENT) }
  }
  start()
}

inline replicate(m, n, isWrite) {
  printf("nodes %d and %d replicate; new writes: %d\n", m, n, isWrite);
  assert((node[m].acknowledged & node[n].acknowledged & (LACKS(m, n) | LACKS(n, m))) == 0); /* property 2 */
  assert(!HAVE_DIVERGED(m, n)); /* property 3 */
  merged = node[m].disk.log | node[n].disk.log | isWrite << writes;
  node[m].disk.log = merged;
  node[n].disk.log = merged;
  node[m].acknowledged = node[m].acknowledged | isWrite << writes;
  node[n].acknowledged = node[n].acknowledged | isWrite << writes;
  writes = writes + isWrite;
  if
  :: m == 0 ->
     KNOWN(0).position = SIZE(merged);
     KNOWN(n).position = (HOT && BUG != 3 -> SIZE(merged) : KNOWN(n).position)
  :: else
  fi
}

#define MAY_START (latestStart <= STARTS)
#define MAY_COPY (copies < RESTORES && !IS_QUARANTINED(0))
#define MAY_RESTORE (MAY_START && copies > 0 && restores < RESTORES)

/* Each iteration is one event. */
active proctype cluster() {
  byte i, j;
  bool isCallerRunning, isCalleeRunning;
  do
  :: d_step { MAY_START && !IS_QUARANTINED(0) -> printf("node 0 restarts\n"); start() }
  :: d_step { MAY_COPY && MAY_START -> printf("node 0 stops, is copied, and starts\n"); takeCopy(); start() }
  :: d_step { MAY_COPY && HOT -> printf("node 0 is copied while it runs\n"); takeCopy() }
  :: d_step { MAY_RESTORE -> printf("node 0 is restored\n"); restore(false) }
  :: d_step { MAY_RESTORE && restores + 1 < RESTORES -> printf("node 0 swaps its directory\n"); restore(true) }
  :: atomic {
    select (i : 0 .. 2);
    select (j : 0 .. 2);
    if
    :: i != j && !IS_QUARANTINED(i) && !IS_QUARANTINED(j) ->
       /* Either node may be in its rollback check, in which it compares lineages but admits no peer. */
       select (isCallerRunning : 0 .. 1);
       select (isCalleeRunning : 0 .. 1);
       d_step {
         printf("node %d (running: %d) probes node %d (running: %d)\n", i, isCallerRunning, j, isCalleeRunning);
         compose(i, j, isCallerRunning, false);
         receive(j, i, isCalleeRunning)
       }
       if
       :: printf("  the response is lost\n")
       :: d_step {
            compose(j, i, isCalleeRunning, true);
            receive(i, j, isCallerRunning);
            /* Property 4. */
            assert(!HAVE_DIVERGED(i, j) || IS_QUARANTINED(i) || IS_QUARANTINED(j));
            assert(!HAVE_DIVERGED(i, j) || restores > 1 || node[i].status == DIVERGED || node[j].status == DIVERGED)
          }
       :: d_step {
            DELAY && !isDelayed && restores > 0 && isCallerRunning && isCalleeRunning ->
            printf("  the response is delayed\n");
            compose(j, i, true, true);
            copyMessage(delayed, message);
            isDelayed = true
          }
       fi
    :: d_step {
         isDelayed && delayed.to == i && delayed.from == j && !IS_QUARANTINED(i) ->
         printf("node %d receives the delayed response of node %d\n", i, j);
         copyMessage(message, delayed);
         dropDelayed();
         receive(i, j, true)
       }
    :: d_step { i < j && ARE_CONNECTED(i, j) -> replicate(i, j, 0) }
    :: d_step { i < j && ARE_CONNECTED(i, j) && writes < WRITES -> replicate(i, j, 1) }
    :: else
    fi;
    d_step { i = 0; j = 0; isCallerRunning = false; isCalleeRunning = false }
  }
  od
}
