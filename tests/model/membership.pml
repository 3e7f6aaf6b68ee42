/* Changes of the voter set, commits and replaced machines: J1 to J3, J5 and S1 to S3 of docs/RULES.md.

   Claims: a write that was committed while status reported synchronous replication is on every later master, no two machines
   are master at once, fencing tokens rise, and no set traps a master whose replicas have all caught up.

   An election is one step, because election.pml covers its messages. The master may make any change that the rules allow, which
   covers all contents of the configuration files. The model follows one write, made at any time. A position is therefore twice
   the token of the newest record, plus one if the copy has that write. data.pml covers longer logs and the repair of a replica.

   Reading a barrier and acting on it are one step. The primary takes over a commit rule at any later time, so a write between
   the two behaves like a write just after the change.

   Bounds: MACHINES, ELECTIONS after the first, CHANGES of members or replication mode, REPLACED machines (0 or 1).
   VOTERS and WITNESSES are bit masks. Machine 0 is the first master, and a first set of three or more is synchronous.
   With NO_DATA the service keeps no data, so there are no learners. */

#ifndef VOTERS
#define VOTERS 7
#endif
#ifndef WITNESSES
#define WITNESSES 0
#endif

#ifdef NO_DATA
#define COPIES 0
#else
#define COPIES (ALL & ~WITNESSES)
#endif

#define NONE MACHINES
#define ALL ((1 << MACHINES) - 1)
#define BIT(m) (1 << (m))
#define HAS(mask, m) (((mask) >> (m)) & 1)
#define COUNT(mask) ((((mask) & 1) + HAS(mask, 1) + HAS(mask, 2) + HAS(mask, 3)))
#define IS_MAJORITY(mask, of) (2 * COUNT((mask) & (of)) > COUNT(of))
#if MACHINES == 3
#define THOSE(holds) (holds(0) | holds(1) << 1 | holds(2) << 2)
#else
#define THOSE(holds) (holds(0) | holds(1) << 1 | holds(2) << 2 | holds(3) << 3)
#endif

#define TOKEN(position) ((position) / 2)
#define HAS_WRITE(position) ((position) % 2)
#define BROUGHT 40 /* The position of the data that a replacement brings along. Its token is above all others. */
#define PER_TERM 8 /* An epoch is term * PER_TERM + n. */
#define SKIPPED (ELECTIONS + 1) /* Stands for the 1,000,000 terms that an adoption skips. */

#define ELECTED_AFTER_CHANGES 1
#define ELECTED_WITH_LEARNER 2
#define ELECTED_AFTER_ADOPTION 3
#ifdef REACH
#define reach(situation, condition) assert(!(REACH == situation && (condition)))
#else
#define reach(situation, condition) skip
#endif

typedef Set {
    byte epoch;
    byte members;
    bool isSynchronous;
    byte floor
}

Set set[MACHINES];
byte term[MACHINES];
byte position[MACHINES];
byte recovering, learners, departed; /* Masks */

byte master;
byte oldMembers; /* S3: the previous set until a majority has stored the master's, and 0 afterwards. */
byte rule; /* The primary commits a write once a majority of these machines has it. 0 means asynchronous. */
bool reportsSynchronous;

bool isWritten, isConfirmed;
bool isPredecessorActive; /* A replaced machine was only partitioned, and is a majority by itself. */
byte lastToken = 1;
byte elections, changes, replaced;

byte i, quorum, newest, next; /* These are 0 between steps, so that they do not tell states apart. */

/* The claims. Their names tell `run` which one was violated. */
bool isOnlyMaster = true, isWayOpen = true;

#define OWN set[master]
#define UP (ALL & ~recovering & ~departed)
#define IS_UP(m) HAS(UP, m)
#define HAS_LEASE(supporters) (IS_MAJORITY(supporters, OWN.members) && (oldMembers == 0 || IS_MAJORITY(supporters, oldMembers)))
#define IS_OF_OWN_TERM (OWN.epoch / PER_TERM == term[master])
#define MAY_CHANGE (changes < CHANGES && oldMembers == 0 && IS_OF_OWN_TERM)
#define STORES_SET(m) (set[m].epoch == OWN.epoch)
#define HAS_ALL(m) (position[m] == position[master])

/* D6. The model puts no limit on the lag. */
#ifdef NO_FLOOR /* J1 */
#define MAY_LACK(s, behind, ahead) (!s.isSynchronous && TOKEN(behind) == TOKEN(ahead))
#else
#define MAY_LACK(s, behind, ahead) (!s.isSynchronous && TOKEN(behind) == TOKEN(ahead) && behind >= s.floor)
#endif

#define HAS_CAUGHT_UP(m) (HAS_ALL(m) || MAY_LACK(OWN, position[m], position[master]))
#define HOLDERS (COPIES == 0 -> ALL : THOSE(HAS_CAUGHT_UP) & ~learners)

#if defined(CHANGE_WITHOUT_BARRIER) /* J2 */
#define KEEPS_WRITES(holders, then) true
#elif defined(BARRIER_NEEDS_MAJORITY) /* J2 */
#define KEEPS_WRITES(holders, then) IS_MAJORITY(holders, OWN.members)
#else
#define KEEPS_WRITES(holders, then) (!IS_MAJORITY(~(holders), then))
#endif

#ifdef BARRIER_BEFORE_RULE /* J2 */
#define IS_RULE_CONFIRMED true
#else
#define IS_RULE_CONFIRMED (!OWN.isSynchronous || rule == OWN.members)
#endif

#if defined(NO_DATA)
#define COUNTED(m) 1
#elif defined(BROUGHT_DATA_COMPETE) /* J3 */
#define COUNTED(m) position[m]
#else
#define COUNTED(m) (HAS(learners, m) -> 0 : position[m])
#endif

#ifdef LEARNER_VOTES /* J3 */
#define WINS(votes, of) IS_MAJORITY(votes, of)
#else
#define WINS(votes, of) (votes == of || IS_MAJORITY(votes & ~learners, of))
#endif

#ifdef LEARNER_IGNORES_FLOOR /* J3 */
#define REACHES_FLOOR(m) true
#else
#define REACHES_FLOOR(m) (COUNTED(m) >= set[m].floor)
#endif

#ifdef LEARNER_RELEASED_EARLY /* J3 */
#define MAY_END_LEARNING(m) true
#else
#define MAY_END_LEARNING(m) HAS_CAUGHT_UP(m)
#endif

/* The largest set in which the replacement of a member waits for `clustd adopt`. */
#if defined(ONLY_VOTER_REPLACED) /* J3 */
#define ADOPTED_UP_TO 0
#elif defined(PAIR_MEMBER_REPLACED) /* J5 */
#define ADOPTED_UP_TO 1
#else
#define ADOPTED_UP_TO 2
#endif

#ifdef INHERITED_SET_PROTECTS /* J1 */
#define INHERITS_REPORT true
#else
#define INHERITS_REPORT false
#endif

inline takeSet(to, from)
{
    if
    :: set[from].epoch > set[to].epoch ->
        set[to].epoch = set[from].epoch;
        set[to].members = set[from].members;
        set[to].isSynchronous = set[from].isSynchronous;
        set[to].floor = set[from].floor
    :: else
    fi
}

inline wipe(who)
{
    set[who].epoch = 0;
    set[who].members = 0;
    set[who].isSynchronous = false;
    set[who].floor = 0;
    term[who] = 0;
    position[who] = 0
}

inline endTenure()
{
    master = NONE;
    oldMembers = 0;
    rule = 0;
    reportsSynchronous = false
}

/* The write is committed at the first moment at which the rule allows it. */
inline commit()
{
    if
    :: !isConfirmed && reportsSynchronous && HAS_WRITE(position[master]) && (rule == 0 || IS_MAJORITY(THOSE(HAS_ALL), rule)) ->
        isConfirmed = true;
        printf("the write is committed, and status reports synchronous replication\n")
    :: else
    fi
}

inline issue()
{
    oldMembers = OWN.members;
    OWN.epoch = (IS_OF_OWN_TERM -> OWN.epoch + 1 : term[master] * PER_TERM)
}

inline changeMembers(who)
{
    next = OWN.members ^ BIT(who);
    if
    /* The configuration checks keep witnesses in the minority, and J1 ends synchronous replication before a set of two. */
    :: 2 * COUNT(next & ~WITNESSES) >= COUNT(next) && next != 0 && (!OWN.isSynchronous || COUNT(next) >= 3) ->
        isWayOpen = KEEPS_WRITES(ALL & ~WITNESSES, next);
        assert(isWayOpen);
        if
        :: IS_MAJORITY(UP, next) && KEEPS_WRITES(HOLDERS, next) ->
            issue();
            changes++;
            OWN.members = next;
            printf("%d issues a set that adds or removes %d: members %d (a mask)\n", master, who, next)
        :: else
        fi
    :: else
    fi;
    next = 0
}

#define GRANTS(v) (IS_UP(v) && v != master && set[v].epoch <= set[m].epoch && (!HAS(learners, v) || REACHES_FLOOR(m)) \
    && (COUNTED(v) <= COUNTED(m) || MAY_LACK(set[m], COUNTED(m), COUNTED(v))))

inline askForVote(v)
{
    if
    :: HAS(set[m].members, v) && GRANTS(v) -> quorum = quorum | BIT(v)
    :: v != m || !HAS(set[m].members, v)
    fi
}

inline beginTenure()
{
    for (i : 0 .. MACHINES - 1) {
        if
        :: HAS(quorum, i) -> term[i] = next; takeSet(i, m)
        :: else
        fi
    }
    endTenure();
    elections++;
    master = m;
    lastToken = next;
    learners = learners & ~BIT(m);
    position[m] = 2 * next + HAS_WRITE(position[m]);
    rule = (OWN.isSynchronous -> OWN.members : 0);
    reportsSynchronous = OWN.isSynchronous && INHERITS_REPORT
}

inline win()
{
    printf("%d is elected by %d (a mask)\n", m, quorum);
    quorum = quorum | BIT(m);
    /* V1: a voter grants only after its promise has expired, so only the other machines can still support a lease. */
    isOnlyMaster = !isPredecessorActive && (master == NONE || !HAS_LEASE(UP & ~quorum));
    assert(isOnlyMaster);
    assert(!isConfirmed || HAS_WRITE(position[m]));
    next = 0;
    for (i : 0 .. MACHINES - 1) { next = (HAS(quorum, i) && term[i] > next -> term[i] : next) }
    next++;
    assert(next > lastToken);
    reach(ELECTED_AFTER_CHANGES, isConfirmed && set[m].members != VOTERS && changes == CHANGES);
    reach(ELECTED_WITH_LEARNER, isConfirmed && (quorum & learners) != 0);
    reach(ELECTED_AFTER_ADOPTION, next > SKIPPED + 1);
    if
    :: elections + 1 < ELECTIONS -> beginTenure()
    :: else /* No claim is checked after the last election. */
    fi;
    i = 0;
    next = 0
}

/* V4: without a master, every other machine that has not left answers. */
inline recover()
{
    newest = m;
    for (i : 0 .. MACHINES - 1) {
        if
        :: IS_UP(i) && (master == NONE || i == master) ->
            newest = (set[i].epoch > set[newest].epoch -> i : newest);
            term[m] = (term[i] > term[m] -> term[i] : term[m])
        :: else
        fi
    }
    takeSet(m, newest);
    recovering = 0;
    learners = BIT(m) & COPIES;
    next = HAS(set[m].members, m) && COUNT(set[m].members) <= ADOPTED_UP_TO;
    if
    :: master == NONE && (next || (set[m].members & departed) != 0) ->
        /* The operator vouches that the predecessor is off. */
        printf("%d is adopted\n", m);
        isPredecessorActive = false;
#if defined(ADOPTION_TRUSTS_OLD_SET) /* J3 */
        term[m] = term[m] + (next -> SKIPPED : 0)
#elif !defined(ADOPTED_TERM_CONTINUES) /* J3 */
        term[m] = term[m] + SKIPPED
#endif
    :: else -> printf("%d recovers its state from the others\n", m)
    fi;
    i = 0;
    newest = 0;
    next = 0
}

#define FOLLOWS (master != NONE && master != m && IS_UP(m))
#define LEARNS_FROM(other) (IS_UP(m) && m != master && set[other].epoch > set[m].epoch)

proctype machine(byte m)
{
end: /* The bounds end every run. */
    do
    /* D8: a machine whose data count as token 0 does not stand. */
    :: atomic { m != master && IS_UP(m) && COUNTED(m) != 0 ->
        quorum = 0;
        askForVote(0);
        askForVote(1);
        askForVote(2);
#if MACHINES > 3
        askForVote(3);
#endif
        if
        :: WINS(quorum, set[m].members) -> d_step { win() }
        :: else
        fi;
        quorum = 0 }
    :: d_step { m == master -> printf("%d is no longer master\n", m); endTenure() }

    :: d_step { FOLLOWS && term[m] < term[master] ->
        term[m] = term[master];
        takeSet(m, master);
        printf("%d follows %d\n", m, master) }
    /* S1: a set spreads with any message. */
    :: d_step { LEARNS_FROM((m + 1) % MACHINES) -> takeSet(m, (m + 1) % MACHINES); printf("%d stores set %d\n", m, set[m].epoch) }
    :: d_step { LEARNS_FROM((m + 2) % MACHINES) -> takeSet(m, (m + 2) % MACHINES); printf("%d stores set %d\n", m, set[m].epoch) }
#if MACHINES > 3
    :: d_step { LEARNS_FROM((m + 3) % MACHINES) -> takeSet(m, (m + 3) % MACHINES); printf("%d stores set %d\n", m, set[m].epoch) }
#endif

    :: d_step { m == master && !isWritten && reportsSynchronous ->
        isWritten = true;
        position[m]++;
        printf("%d writes\n", m);
        commit() }
    :: d_step { FOLLOWS && HAS(COPIES, m) && term[m] >= term[master] && !HAS_ALL(m) ->
        position[m] = position[master];
        printf("%d receives all that the primary has\n", m);
        commit() }
    :: d_step { m == master && OWN.isSynchronous && rule != OWN.members ->
        rule = OWN.members;
        printf("the primary takes over the commit rule\n");
        commit() }
#ifdef SYNCHRONOUS_FROM_FILE /* J1 */
    :: d_step { m == master && rule != 0 -> rule = 0; printf("%d gets a file without `synchronous`\n", m); commit() }
#endif
#ifdef RULE_FROM_FILE /* J1 */
    :: d_step { m == master && rule != 0 -> rule = ALL & ~BIT(1); printf("%d gets a file with other machines\n", m); commit() }
#endif

    :: d_step { m == master && !IS_OF_OWN_TERM -> issue(); printf("%d reissues the set under its own term\n", m) }
    :: d_step { m == master && oldMembers != 0 && IS_MAJORITY(THOSE(STORES_SET), OWN.members) ->
        oldMembers = 0;
        rule = (OWN.isSynchronous -> rule : 0);
        reportsSynchronous = rule != 0;
        printf("a majority has stored set %d\n", OWN.epoch);
        commit() }
    :: d_step { m == master && oldMembers == 0 && IS_OF_OWN_TERM && rule != 0 && !reportsSynchronous ->
        reportsSynchronous = true;
        commit() }
    :: d_step { m == master && MAY_CHANGE && COPIES != 0 && COUNT(OWN.members) >= 3 ->
        issue();
        changes++;
        OWN.isSynchronous = !OWN.isSynchronous;
        OWN.floor = (OWN.isSynchronous -> 0 : position[m]);
        reportsSynchronous = false;
        printf("%d issues a set with synchronous = %d\n", m, OWN.isSynchronous) }
    /* S2, J2: the master does not remove itself, and adds a machine with data only once that has caught up. */
    :: d_step { (master != NONE && MAY_CHANGE && IS_RULE_CONFIRMED
            && (HAS(OWN.members, m) -> m != master : IS_UP(m) && HAS(HOLDERS | WITNESSES, m))) ->
        changeMembers(m) }

#if REPLACED > 0
    :: d_step { FOLLOWS && departed == 0 && replaced == 0 && oldMembers == 0 && IS_OF_OWN_TERM && !HAS(OWN.members, m) ->
        departed = BIT(m);
        wipe(m);
        printf("%d has left\n", m) }
    :: d_step { replaced < REPLACED && IS_UP(m) ->
        printf("%d is replaced\n", m);
        replaced++;
        recovering = BIT(m);
        isPredecessorActive = set[m].members == BIT(m);
        if
        :: master == m || (master != NONE && !HAS_LEASE(UP)) -> endTenure() /* V3: the replacement waits for that. */
        :: else
        fi;
        wipe(m);
        position[m] = (HAS(COPIES, m) -> BROUGHT : 0) }
    :: d_step { HAS(recovering, m) -> recover() }
    :: d_step { FOLLOWS && HAS(learners, m) && MAY_END_LEARNING(m) ->
        learners = 0;
        position[m] = (position[m] == BROUGHT -> 0 : position[m]);
        printf("%d is no longer a learner\n", m) }
#endif
    od
}

init
{
    byte m;
    atomic {
        for (m : 0 .. MACHINES - 1) {
            set[m].epoch = PER_TERM;
            set[m].members = VOTERS;
            set[m].isSynchronous = COPIES != 0 && COUNT(VOTERS) >= 3;
            term[m] = 1;
            position[m] = (HAS(VOTERS & COPIES, m) -> 2 : 0);
            run machine(m)
        }
        reportsSynchronous = OWN.isSynchronous;
        rule = (OWN.isSynchronous -> VOTERS : 0)
    }
}
