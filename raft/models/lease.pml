/*
 * The read lease of one Raft group over a liveness session; see docs/internals/liveness.md.
 *
 * The model has a leader in one term, and one of its followers. That is enough, because the majority that renews a
 * lease and the majority that elects a successor share a replica. Every message may be lost, repeated, reordered or
 * delayed without limit. The leader also pings for other groups, so its pings never stop by themselves.
 *
 * Properties:
 *   1. The follower votes for another replica while the lease counts on it only if its connection to the leader was
 *      refused, and it has not heard from the leader since. In a session, only a ping or an invitation counts as that.
 *   2. Even then, a lease that counts on the follower ends at most one election timeout after the vote.
 *
 * check: holds
 * check: fails -DBUG=1   the leader accepts the response to an invitation from before a Wake
 * check: fails -DBUG=2   the follower renews a probe, which is no heartbeat
 * check: fails -DBUG=3   the acknowledgement of an earlier Wake counts for the latest one
 * check: fails -DBUG=4   the Wake of a halted follower blocks no renewals after it has reopened
 * check: fails -DBUG=5   a restarted follower votes at once
 * check: fails -DBUG=6   a follower that learns of a later term is no longer sticky
 * check: fails -DBUG=7   a ping does not restore stickiness after a refused connection
 * check: fails -DBUG=8   a follower that votes after a refused connection leaves its session silently
 * check: fails -DBUG=9   the leader keeps its lease after it has sent TimeoutNow
 * check: fails -DBUG=10  the leader resumes its term when a transfer times out
 * check: fails -DBUG=11  a delayed release undoes the invitation of a follower that was added again
 * check: fails -DBUG=12  the leader keeps the link of a follower that it removes and adds again
 */
#ifndef BUG
#define BUG 0
#endif

#define TIMEOUT 2 /* the election timeout, in ticks */
#define MAX_ID 2  /* of invitation rounds, sessions and Wake messages; each counts from 1, and 0 means none */

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define HAS(set, id) (((set) >> (id)) & 1)
#define ADD(set, id) set = set | 1 << (id)
#define COUNT_DOWN(timer) timer = (timer > 0 -> timer - 1 : 0)

/* A timer holds the ticks that are left of an election timeout, so that time needs no bound. */
#define timer byte

/* The leader: LeaderRole, PeerProgress and LeadershipTransfer. */
bool isMember = true; /* the follower is in the leader's configuration */
byte round;           /* the latest round of invitations */
byte awaitedRound;    /* the first round since the follower was unlinked */
byte link;            /* the session on which the leader counts */
timer lease;
bool isLeaseRevoked;

/* The follower: GroupState, FollowerRole, FollowerSession and WakeNotices. */
bool isRunning = true;
bool hasLaterTerm;
bool suspectsLeader;
timer sticky;
byte session, lastSession; /* of its event loop, which other groups share */
byte joinedRound;          /* the latest invitation, or 0 while this follower is not in the session */
byte pendingWake, lastWake;
bool wakeBlocksRenewal;

/*
 * The network keeps every message, and may deliver it at any time. A response renews the lease from the time at which
 * its request was sent. The worst case is therefore a request without delay, and the latest response to one.
 */
byte joinResponses[MAX_ID + 1]; /* by session, a set of rounds */
timer renewedPing[MAX_ID + 1];  /* by session */
byte wakeAcks;                  /* a set of ids */
byte releasedRound;             /* the latest release covers all that the earlier ones do */
bool isTimeoutNowSent;

/* Only the properties read these. */
bool wasRefused, hasVoted;
timer sinceVote;

#define IN_SESSION (joinedRound > 0)
#define FOLLOWS (isRunning && !hasLaterTerm)
#define CAN_LEAVE (!IN_SESSION || lastWake < MAX_ID)
#define LEASE (isMember && !isLeaseRevoked -> lease : 0)

inline unlink() {
  link = 0;
  awaitedRound = 0
}

inline hearLeader() {
  sticky = TIMEOUT;
  suspectsLeader = false;
  wasRefused = false
}

inline sendWake(blocksRenewal) {
  wakeBlocksRenewal = wakeBlocksRenewal || blocksRenewal;
  lastWake++;
  pendingWake = lastWake
}

/* Leaves the session without the leader's consent. */
inline withdraw(blocks) {
  if
  :: IN_SESSION -> joinedRound = 0; sendWake(blocks)
  :: else
  fi
}

inline dropSession() {
  session = 0;
  joinedRound = 0;
  pendingWake = 0;
  wakeBlocksRenewal = false
}

inline start() {
  isRunning = true;
  hasLaterTerm = hasVoted; /* only a vote waits for the disk */
  suspectsLeader = false;
  wasRefused = false;
  sticky = (BUG == 5 -> 0 : TIMEOUT)
}

inline vote() {
  hasLaterTerm = true;
  hasVoted = true;
  sinceVote = TIMEOUT
}

inline tick() {
  COUNT_DOWN(lease);
  COUNT_DOWN(sticky);
  COUNT_DOWN(sinceVote);
  for (id : 1 .. MAX_ID) { COUNT_DOWN(renewedPing[id]) }
}

/* Each iteration is one event. It concerns the round or Wake `id`, and the session `s`. */
active proctype group() {
  byte id, s;
  do
  :: atomic {
    select (id : 1 .. MAX_ID);
    select (s : 1 .. MAX_ID);
    if
    :: tick(); printf("tick\n")

    /* Joining a session. */
    :: isMember && !link && round < MAX_ID ->
       round++;
       printf("leader: invites in round %d\n", round);
       awaitedRound = (awaitedRound -> awaitedRound : round)
    :: FOLLOWS && id <= round && (session || lastSession < MAX_ID) ->
       if
       :: !session -> lastSession++; session = lastSession
       :: else
       fi;
       printf("follower: joins session %d for round %d\n", session, id);
       hearLeader();
       joinedRound = MAX(joinedRound, id);
       ADD(joinResponses[session], id)
    :: HAS(joinResponses[s], id) && !link && awaitedRound && (id >= awaitedRound || BUG == 1) ->
       printf("leader: learns that the follower joined session %d for round %d\n", s, id);
       link = s

    /* Pings. The event loop responds to them even if this follower has left or halted. */
    :: session == s ->
       printf("follower: receives a ping\n");
       if
       :: IN_SESSION && BUG != 7 -> hearLeader()
       :: IN_SESSION && BUG == 7 -> sticky = TIMEOUT; wasRefused = false
       :: else
       fi;
       renewedPing[s] = (wakeBlocksRenewal -> renewedPing[s] : TIMEOUT)
    :: session == s && !wakeBlocksRenewal && BUG == 2 ->
       printf("follower: renews a probe\n");
       renewedPing[s] = TIMEOUT
    :: link == s ->
       printf("leader: receives the response to a ping\n");
       lease = MAX(lease, renewedPing[s])
    :: link && link != session ->
       printf("leader: learns that the session has ended\n");
       unlink()

    /* A heartbeat, which an invitation also carries. In a session, it does not take back a refused connection. */
    :: FOLLOWS ->
       printf("follower: acknowledges a heartbeat\n");
       if
       :: IN_SESSION -> sticky = TIMEOUT
       :: else -> hearLeader()
       fi;
       lease = (isMember -> TIMEOUT : 0)

    /* Wake, from the follower to the leader. */
    :: IN_SESSION && CAN_LEAVE ->
       printf("follower: withdraws from the lapsed session\n");
       withdraw(true)
    :: IN_SESSION && CAN_LEAVE ->
       printf("follower: asks for a new invitation\n");
       sendWake(false)
    :: id <= lastWake ->
       printf("leader: receives Wake %d\n", id);
       unlink();
       ADD(wakeAcks, id)
    :: HAS(wakeAcks, id) && pendingWake && (id == pendingWake || BUG == 3) ->
       printf("follower: receives the acknowledgement of Wake %d\n", id);
       pendingWake = 0;
       wakeBlocksRenewal = false

    /* Failures of the follower. A halted replica cannot vote, so it need not block the renewals of other groups. */
    :: isRunning && CAN_LEAVE ->
       printf("follower: halts\n");
       withdraw(false);
       isRunning = false
    :: !isRunning ->
       printf("follower: reopens\n");
       start();
       wakeBlocksRenewal = wakeBlocksRenewal || (pendingWake && BUG != 4)
    :: printf("follower: its process restarts\n");
       dropSession();
       start()
    :: session && !IN_SESSION ->
       printf("follower: its event loop drops the empty session\n");
       dropSession()

    /* Elections. A follower that campaigns votes for itself. */
    :: FOLLOWS ->
       printf("follower: its connection to the leader is refused\n");
       suspectsLeader = true;
       wasRefused = true
    :: FOLLOWS && CAN_LEAVE ->
       printf("follower: learns of a later term from a third replica\n");
       withdraw(true);
       hasLaterTerm = true;
       sticky = (BUG == 6 -> 0 : sticky)
    :: isRunning && !hasVoted && (sticky == 0 || suspectsLeader) && CAN_LEAVE ->
       printf("follower: votes\n");
       assert(LEASE == 0 || wasRefused); /* property 1 */
       if
       :: BUG == 8 && suspectsLeader -> joinedRound = 0
       :: else -> withdraw(true)
       fi;
       vote()

    /* Leadership transfers. After one that has timed out, the leader steps down, so the lease stays revoked. */
    :: !isTimeoutNowSent ->
       printf("leader: sends TimeoutNow\n");
       isTimeoutNowSent = true;
       isLeaseRevoked = (BUG != 9)
    :: isLeaseRevoked && BUG == 10 ->
       printf("leader: gives up the transfer\n");
       isLeaseRevoked = false
    :: isRunning && !hasVoted && isTimeoutNowSent ->
       printf("follower: votes for the target of the transfer, and leaves silently\n");
       assert(LEASE == 0); /* property 1 */
       joinedRound = 0;
       vote()

    /* Membership changes. A release is a Wake from the leader, for the invitations up to its round. */
    :: isMember ->
       printf("leader: removes the follower, and releases it from round %d\n", round);
       isMember = false;
       releasedRound = round;
       lease = 0;
       if
       :: BUG != 12 -> unlink()
       :: else
       fi
    :: !isMember ->
       printf("leader: adds the follower again\n");
       isMember = true
    :: IN_SESSION && releasedRound && (releasedRound >= joinedRound || BUG == 11) ->
       printf("follower: is released, and leaves silently\n");
       joinedRound = 0
    fi;
    assert(!hasVoted || LEASE <= sinceVote); /* property 2 */
    id = 0;
    s = 0
  }
  od
}
