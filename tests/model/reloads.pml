/* Reloads that restart the database servers of three machines: J6 of docs/RULES.md.

   Claims: at most one server is out of replication at a time, the primary does not restart while a replica still has to, and
   every restart that is due takes place.

   A round of reloads reaches the machines in any order, and the master has heard of all of them within F. A replica restarts
   as soon as a heartbeat gives it the turn. Every server comes back; the simulator covers those that do not.

   Bounds: RELOADS (rounds) and SWITCHOVERS. */

#define NONE 3
#define BIT(m) (1 << (m))

#define IDLE 0
#define WAITING 1
#define DOWN 2
#define UP 3 /* The server runs again, and does not replicate yet. */

#define ALL_RESTARTED 1
#ifdef REACH
#define reach(situation, condition) assert(!(REACH == situation && (condition)))
#else
#define reach(situation, condition) skip
#endif

byte state[3];
byte seen[3]; /* The last status that the master has received. It knows its own state at once. */
byte master;
byte turn = NONE;
byte unreloaded; /* A mask of the machines that the present round has not reached. */
byte reloads, switchovers;

/* The claims. Their names tell `run` which one was violated. */
bool isOnlyRestart = true, isPrimaryLast = true, areRestartsDone = true;

#ifdef TURN_ENDS_AT_START /* J6 */
#define STATUS(m) (state[m] == UP -> IDLE : state[m])
#else
#define STATUS(m) (state[m] == UP -> DOWN : state[m])
#endif

#define KNOWN(m) (m == master -> STATUS(m) : seen[m])
#define FIRST ((m + 1) % 3)
#define SECOND ((m + 2) % 3)
#define IS_TURN_FREE (turn == NONE || KNOWN(turn) == IDLE)

#ifdef NEW_MASTER_IGNORES_RESTART /* J6 */
#define IS_NONE_UNDER_WAY true
#else
#define IS_NONE_UNDER_WAY (KNOWN(FIRST) != DOWN && KNOWN(SECOND) != DOWN)
#endif

#ifdef PRIMARY_DOES_NOT_WAIT /* J6 */
#define HAS_WAITED true
#else
#define HAS_WAITED (unreloaded == 0 && seen[FIRST] == STATUS(FIRST) && seen[SECOND] == STATUS(SECOND))
#endif

#ifdef RESTARTS_AT_ONCE /* J6 */
#define HAS_TURN (m != master)
#else
#define HAS_TURN (m != master && turn == m && !IS_TURN_FREE)
#endif

inline restart()
{
    printf("%d restarts its server\n", m);
    isOnlyRestart = state[FIRST] < DOWN && state[SECOND] < DOWN;
    assert(isOnlyRestart);
    state[m] = DOWN
}

proctype machine(byte m)
{
end:
    do
    :: d_step { (unreloaded & BIT(m)) != 0 && state[m] < DOWN ->
        unreloaded = unreloaded & ~BIT(m);
        state[m] = WAITING;
        printf("%d is reloaded\n", m) }
    :: d_step { m != master && seen[m] != STATUS(m) -> seen[m] = STATUS(m); printf("the master receives the status of %d\n", m) }

    :: d_step { m != master && IS_TURN_FREE && (seen[m] == DOWN || (seen[m] == WAITING && IS_NONE_UNDER_WAY)) ->
        turn = m;
        printf("the master gives the turn to %d\n", m) }
    :: d_step { state[m] == WAITING && HAS_TURN -> restart() }
    :: d_step { m == master && state[m] == WAITING && seen[FIRST] == IDLE && seen[SECOND] == IDLE && HAS_WAITED ->
        turn = m;
        isPrimaryLast = unreloaded == 0 && state[FIRST] != WAITING && state[SECOND] != WAITING;
        restart();
        assert(isPrimaryLast);
        reach(ALL_RESTARTED, reloads == RELOADS) }
    :: d_step { state[m] == DOWN -> state[m] = UP; printf("the server of %d runs\n", m) }
    :: d_step { state[m] == UP ->
        state[m] = IDLE;
        turn = (m == master && turn == m -> NONE : turn);
        printf("the server of %d replicates\n", m) }

    :: d_step { m != master && switchovers < SWITCHOVERS && state[m] < DOWN ->
        switchovers++;
        master = m;
        turn = NONE;
        seen[m] = IDLE;
        seen[FIRST] = STATUS(FIRST);
        seen[SECOND] = STATUS(SECOND);
        printf("%d becomes master\n", m) }
    od
}

init
{
    atomic { run machine(0); run machine(1); run machine(2) }
    do
    :: d_step { reloads < RELOADS && unreloaded == 0 -> reloads++; unreloaded = 7 }
    :: timeout -> break
    od;
    atomic {
        areRestartsDone = unreloaded == 0 && state[0] == IDLE && state[1] == IDLE && state[2] == IDLE;
        assert(areRestartsDone)
    }
}
