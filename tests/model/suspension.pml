/* Suspension: U1 to U5 of docs/RULES.md, together with M4, the exception in V5, and D2.

   Machine 0 is master from the start. Machine 1 campaigns whenever it may, and the others only vote. The master commits one write,
   on a majority. Sets of voters are bit masks.

   A pre-vote is one step, because it takes less than D. The other simplifications allow more than the rules do. A promise ends P
   after the heartbeat was sent, not received. The promises of a round of heartbeats end when the master abandons the round or
   completes a later one, except for the round that U5 relies on. A suspended master sends heartbeats without probing (U2). The
   limit of a suspension (U4) and the wait for the last master (U6) are left out.

   Bounds: QUORUM_OF voters, and terms up to TERMS; NO_RENEWAL leaves out M4.
   Without WRITE there is neither a write nor a clock: promises outlast the
   lease (A1), and nothing else is known about time. */

#define N QUORUM_OF
#define MASTER 0
#define RIVAL 1
#define BIT(v) (1 << (v))
#define IN(mask, v) (((mask) >> (v)) & 1)
#define COUNT(mask) (IN(mask, 0) + IN(mask, 1) + IN(mask, 2) + IN(mask, 3) + IN(mask, 4))
#define MAJORITY(mask) (2 * COUNT(mask) > N)

/* Spans in ticks. */
#define L 3
#define P 4
#ifdef SLOW_ROUND_RESUMES /* U3 */
#define ROUND_TRIP_MAX (L - 1)
#else
#define ROUND_TRIP_MAX 1
#endif
#define CAMPAIGN_MAX (P - 2) /* U5: less than P - ROUND_TRIP_MAX */

#define FAILOVER_FROM_SUSPENSION 1
#define RESUMED 2
#define RESUMED_AFTER_RENEWAL 3
#ifndef REACH
#define REACH 0
#endif
#define NOTE(situation) assert(REACH != situation)

mtype = { running, suspended, killed, idle, prevoted, standing, serving, ended };

byte term[N] = 1;
byte votedMaster; /* Their vote in their present term went to the master */
byte holders; /* They have the write */

mtype master = running;
byte heartbeatTerm = 1;
byte renewalVotes; /* M4; 0: no renewal is in progress */
byte leaseVoters = (1 << N) - 1, leaseAge; /* The last round that a majority acknowledged */
byte roundVoters, roundAge; /* The round in progress; 0: none */
byte resumeVoters, resumeAge; /* The first round that resumed the service during the rival's campaign */

mtype rival = idle;
byte rivalVotes, campaignAge;
bool rivalClaimsWrite;

#define IS_FREE(v) (v == MASTER -> master == killed : !IN(leaseVoters | roundVoters | resumeVoters, v))
#define FREE_VOTERS (((1 << N) - 1) & ~(leaseVoters | roundVoters | (master == killed -> 0 : BIT(MASTER))))
#define HAS_SERVED (rival == serving || rival == ended)

#ifdef SUSPENDS_DURING_RENEWAL /* U1 */
#define MAY_SUSPEND true
#else
#define MAY_SUSPEND (renewalVotes == 0)
#endif

#ifdef NO_RENEWAL
#define MAY_RENEW false
#elif defined(RENEWAL_WHILE_SUSPENDED) /* U4 */
#define MAY_RENEW (master != killed)
#else
#define MAY_RENEW (master == running)
#endif

#ifdef RESUMES_WITHOUT_MAJORITY /* U3 */
#define IS_ROUND_COMPLETE (master == suspended -> COUNT(roundVoters) >= 2 : MAJORITY(roundVoters))
#else
#define IS_ROUND_COMPLETE MAJORITY(roundVoters)
#endif

#ifdef SLOW_CAMPAIGN_WINS /* U5 */
#define IS_IN_TIME true
#else
#define IS_IN_TIME (campaignAge <= CAMPAIGN_MAX)
#endif

inline endRound()
{
    roundVoters = 0;
    roundAge = 0
}

inline kill()
{
    master = killed;
    renewalVotes = 0;
    leaseVoters = 0; /* V6 */
    leaseAge = 0;
    endRound();
    printf("the master kills its service\n")
}

inline giveUp()
{
    rivalVotes = 0;
    campaignAge = 0;
    rivalClaimsWrite = false;
    resumeVoters = 0;
    resumeAge = 0
}

active proctype clock()
{
end:
    do
#ifndef WRITE
    :: d_step { master == suspended && leaseVoters != 0 -> leaseVoters = 0; printf("the promises end\n") }
#else
    :: d_step { (master != running || leaseAge < L - 1) && (roundVoters == 0 || roundAge < L - 1) ->
        if
        :: leaseVoters != 0 && leaseAge == P - 1 -> leaseVoters = 0; leaseAge = 0
        :: leaseVoters != 0 && leaseAge < P - 1 -> leaseAge++
        :: else
        fi;
        resumeVoters = (resumeAge == P - 1 -> 0 : resumeVoters);
        resumeAge = (resumeVoters == 0 -> 0 : resumeAge + 1);
        roundAge = (roundVoters == 0 -> 0 : roundAge + 1);
        campaignAge = ((rival == prevoted || rival == standing) && campaignAge <= CAMPAIGN_MAX -> campaignAge + 1 : campaignAge);
        printf("tick\n")
      }
#endif
    od
}

active proctype theMaster()
{
end:
    do
    :: d_step { master != killed -> kill() }
    :: d_step { master == running && MAY_SUSPEND -> master = suspended; printf("the master suspends its service\n") }
    :: d_step { master != killed -> roundVoters = BIT(MASTER); roundAge = 0; printf("heartbeat of term %d\n", heartbeatTerm) }
    :: d_step { roundVoters != 0 -> endRound() }
    :: d_step { roundVoters != 0 && IS_ROUND_COMPLETE && (master == running || roundAge <= ROUND_TRIP_MAX) ->
        if
        :: master == suspended ->
            printf("the master resumes its service\n");
            bool isFirstSinceSuspension = !HAS_SERVED;
            assert(isFirstSinceSuspension);
            isFirstSinceSuspension = false;
#ifdef WRITE
            if
            :: (rival == prevoted || rival == standing) && resumeVoters == 0 -> resumeVoters = roundVoters; resumeAge = roundAge
            :: else
            fi;
#endif
            NOTE(RESUMED);
            assert(heartbeatTerm == 1 || REACH != RESUMED_AFTER_RENEWAL)
        :: else
        fi;
        master = running;
        leaseVoters = roundVoters;
        leaseAge = roundAge;
        endRound()
      }
    :: atomic { MAY_RENEW && term[MASTER] < TERMS ->
        if :: term[MASTER]++ :: term[MASTER] = TERMS fi;
        renewalVotes = BIT(MASTER);
        printf("the master asks for term %d\n", term[MASTER])
      }
    :: d_step { MAJORITY(renewalVotes) -> heartbeatTerm = term[MASTER]; renewalVotes = 0; printf("the mandate is renewed\n") }
#ifdef WRITE
    /* The machines that only vote are alike, so these are all smallest majorities. More copies would only forbid more votes. */
    :: atomic { master == running && holders == 0 ->
        if
        :: holders = (N == 5 -> 7 : 3)
        :: holders = (N == 5 -> 13 : 5)
        fi;
        printf("a write is committed on the machines %d\n", holders)
      }
#endif
    od
}

active proctype theRival()
{
end:
    do
    :: d_step { rival == idle && term[RIVAL] < TERMS && IS_FREE(RIVAL) && MAJORITY(FREE_VOTERS) ->
        rival = prevoted;
        printf("the rival wins a pre-vote\n")
      }
    :: atomic { rival == prevoted && term[RIVAL] < TERMS && IS_FREE(RIVAL) ->
        if :: term[RIVAL]++ :: term[RIVAL] = TERMS fi;
        votedMaster = votedMaster & ~BIT(RIVAL);
        rival = standing;
        rivalVotes = BIT(RIVAL);
        rivalClaimsWrite = IN(holders, RIVAL);
        printf("the rival stands for term %d\n", term[RIVAL])
      }
    :: d_step { rival == prevoted || rival == standing -> rival = idle; giveUp() }
    :: d_step { rival == standing && MAJORITY(rivalVotes) && IS_IN_TIME ->
        printf("the rival wins\n");
        bool isOnlyMaster = master != running;
        assert(isOnlyMaster);
        bool isConfirmed = holders == 0 || IN(holders, RIVAL);
        assert(isConfirmed);
        assert(master != suspended || REACH != FAILOVER_FROM_SUSPENSION);
        rival = serving;
        campaignAge = 0
      }
    :: d_step { rival == serving -> rival = ended; giveUp(); printf("the rival has ended\n") }
    od
}

/* A vote binds the voter to the rival until the rival gives up or ends. */
#define IS_BOUND_TO_RIVAL(v) ((rival == standing || rival == serving) && IN(rivalVotes, v))

proctype voter(byte v)
{
end:
    do
    :: d_step { rival == standing && term[v] < term[RIVAL] && IS_FREE(v) && IN(holders, v) <= rivalClaimsWrite ->
        term[v] = term[RIVAL];
        votedMaster = votedMaster & ~BIT(v);
        rivalVotes = rivalVotes | BIT(v);
        printf("%d votes for the rival\n", v)
      }
    :: d_step { v != MASTER && renewalVotes != 0 && term[v] < term[MASTER] && !IS_BOUND_TO_RIVAL(v) ->
        term[v] = term[MASTER];
        votedMaster = votedMaster | BIT(v);
        renewalVotes = renewalVotes | BIT(v);
        printf("%d votes for the master's renewal\n", v)
      }
    /* V5: a heartbeat of a lower term is acknowledged if the voter's own vote went to its sender. */
    :: d_step { roundVoters != 0 && !IN(roundVoters, v) && (term[v] <= heartbeatTerm || IN(votedMaster, v)) && !IS_BOUND_TO_RIVAL(v) ->
        term[v] = (term[v] < heartbeatTerm -> heartbeatTerm : term[v]);
        roundVoters = roundVoters | BIT(v);
        printf("%d acknowledges the heartbeat\n", v)
      }
    od
}

init
{
    byte v;
    atomic { for (v : 0 .. N - 1) { run voter(v) } }
}
