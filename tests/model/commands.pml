/* `maintenance` and `leave` on three machines: J4 and J5 of docs/RULES.md.

   Claims: approved commands never take all machines out of service. Once the commands and faults end, every machine whose
   departure was recorded is out of the voter set, and that set does not have two members.

   Commands are typed on any machine at any time. The master knows the other machines only by their last status. An approval
   arrives within F or never, and before another master is elected. A change of the set is one step here; membership.pml covers
   its parts.

   Bounds: COMMANDS, and CRASHES of any machine. */

#define NONE 3
#define ALL 7
#define BIT(m) (1 << (m))
#define HAS(mask, m) (((mask) >> (m)) & 1)
#define COUNT(mask) (HAS(mask, 0) + HAS(mask, 1) + HAS(mask, 2))
#define LOWEST(mask) ((mask) & -(mask))

#define TWO_DEPARTURES 1
#ifdef REACH
#define reach(situation, condition) assert(!(REACH == situation && (condition)))
#else
#define reach(situation, condition) skip
#endif

byte master;
byte voters = ALL;
bool isTransitional;
byte listed = ALL; /* The machines of the configuration. A finished `leave` takes its machine out. */

/* Masks. A machine that is leaving is in maintenance, too. */
byte maintained, leaving; /* What the machines have stored. */
byte seenMaintained, seenLeaving; /* What the master knows of that. */
byte approved, approvedLeave; /* Approvals on their way. */
byte begun; /* Departures that were reported to the operator as recorded. */
byte reserved = NONE;
bool isReservedForLeave;

byte commands, crashes;
bool isCalm;

/* The claims. Their names tell `run` which one was violated. */
bool isAnyInService = true, areDeparturesDone = true, isNoPair = true;

#define DESIRED (listed & ~seenLeaving)
/* J5: the only voter stays what it is. Otherwise the master is preferred. */
#define SINGLE (COUNT(voters) == 1 && (voters & DESIRED) != 0 -> voters : (HAS(DESIRED, master) -> BIT(master) : LOWEST(DESIRED)))
#ifdef PAIR_REMAINS /* J5 */
#define AIM DESIRED
#else
#define AIM (COUNT(DESIRED) != 2 || (COUNT(voters) == 2 && !isTransitional) -> DESIRED : SINGLE)
#endif

#ifdef APPROVALS_OVERLAP /* J4 */
#define RESERVATION(m) NONE
#else
#define RESERVATION(m) m
#endif

#define MAY_ASK (!isCalm && commands < COMMANDS && HAS(listed, m) && !HAS(approved, m))
#define MAY_DECIDE (master != NONE && reserved == NONE)
#define MAY_LEAVE (!HAS(leaving, m) && !isTransitional && (!HAS(voters, m) || (voters & seenLeaving) == 0))
#define IS_SUCCESSOR(other) HAS(listed & ~seenMaintained, other)
#define IS_NEWS(stored, seen) (HAS(stored, m) != HAS(seen, m))
#define IS_SHOWN (reserved == m && HAS((isReservedForLeave -> leaving : maintained), m))

inline record(isLeave)
{
    maintained = maintained | BIT(m);
    leaving = leaving | isLeave << m;
    begun = begun | isLeave << m;
    printf("%d stores its maintenance, leaving = %d\n", m, isLeave);
    isAnyInService = (listed & ~maintained) != 0;
    assert(isAnyInService)
}

inline forgetApproval()
{
    approved = approved & ~BIT(m);
    approvedLeave = approvedLeave & ~BIT(m)
}

inline endTenure()
{
    master = NONE;
    reserved = NONE;
    isReservedForLeave = false;
    seenMaintained = 0;
    seenLeaving = 0
}

/* A refusal is no step, because it changes nothing. */
inline decide(isLeave)
{
    if
    :: m != master ->
        commands++;
        approved = approved | BIT(m);
        approvedLeave = approvedLeave | isLeave << m;
        reserved = RESERVATION(m);
        isReservedForLeave = isLeave;
        printf("the master approves a command of %d, leave = %d\n", m, isLeave)
    :: m == master && (IS_SUCCESSOR((m + 1) % 3) || IS_SUCCESSOR((m + 2) % 3)) ->
        commands++;
        record(isLeave);
        printf("%d hands over\n", m);
        endTenure()
    :: else
    fi
}

inline changeSet()
{
    voters = voters ^ BIT(m);
    isTransitional = COUNT(voters) == 2;
    printf("the master adds or removes %d: %d voters\n", m, COUNT(voters))
}

proctype machine(byte m)
{
end:
    do
    :: d_step { MAY_ASK && MAY_DECIDE && !HAS(maintained, m) -> decide(0) }
    :: d_step { MAY_ASK && MAY_DECIDE && MAY_LEAVE -> decide(1) }
    :: d_step { MAY_ASK && HAS(maintained, m) ->
        commands++;
        maintained = maintained & ~BIT(m);
        leaving = leaving & ~BIT(m);
        begun = begun & ~BIT(m);
        printf("`maintenance off` on %d\n", m) }

    :: d_step { HAS(approved, m) -> record(HAS(approvedLeave, m)); forgetApproval() }
    :: d_step { HAS(approved, m) -> forgetApproval(); printf("the approval for %d is lost\n", m) }
    /* Within F, the status of the machine has arrived as well. */
    :: d_step { master != NONE && (IS_NEWS(maintained, seenMaintained) || IS_NEWS(leaving, seenLeaving)
            || (reserved == m && !HAS(approved, m))) ->
        seenMaintained = seenMaintained & ~BIT(m) | maintained & BIT(m);
        seenLeaving = seenLeaving & ~BIT(m) | leaving & BIT(m);
        reserved = (reserved == m && (IS_SHOWN || !HAS(approved, m)) -> NONE : reserved);
        printf("the master receives the status of %d\n", m) }

    :: d_step { master == NONE && approved == 0 && HAS(listed & ~maintained, m) ->
        master = m;
        seenMaintained = maintained;
        seenLeaving = leaving;
        printf("%d is elected\n", m) }
    /* S2: the master adds before it removes, and never removes itself. */
    :: d_step { master != NONE && HAS(AIM & ~voters, m) -> changeSet() }
    :: d_step { master != NONE && m != master && (AIM & ~voters) == 0 && HAS(voters & ~AIM, m) -> changeSet() }
    :: d_step { !isCalm && master != NONE && HAS(listed & leaving & seenLeaving & ~voters, m) && !isTransitional ->
        listed = listed & ~BIT(m);
        printf("`leave` finishes on %d\n", m);
        reach(TWO_DEPARTURES, COUNT(listed) == 1) }

    :: d_step { !isCalm && crashes < CRASHES && HAS(listed, m) ->
        printf("%d crashes and starts again\n", m);
        crashes++;
        forgetApproval();
#ifdef DEPARTURE_NOT_STORED /* J4 */
        leaving = leaving & ~BIT(m);
#endif
#ifdef PAIR_NOT_MARKED /* J5 */
        isTransitional = isTransitional && m != master;
#endif
        if
        :: m == master -> endTenure()
        :: else
        fi }
    od
}

init
{
    atomic { run machine(0); run machine(1); run machine(2) }
    isCalm = true;
    d_step {
        timeout;
        printf("nothing more happens\n");
        areDeparturesDone = (begun & voters) == 0;
        assert(areDeparturesDone);
        isNoPair = COUNT(voters) != 2;
        assert(isNoPair)
    }
}
