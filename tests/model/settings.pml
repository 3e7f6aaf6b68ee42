/* Files that differ: T3, T4 and V4 c of docs/RULES.md for three machines.

   election.pml shows that terms and votes make leases exclusive where all files are alike. Here only the leases are left: a
   majority's promises, or a register's patience, against machines that are restarted with any times and either way of electing.
   A file names votes or the register; it is changed in one direction, on one machine after the other, in any order.

   Bounds: RESTARTS of all machines together; one state file is lost, by a machine whose old file names nobody else. */

#define NOBODY 3
#define VOTES 0
#define REGISTER 1
#define ALONE 2 /* V4: no state, and its file names nobody else */
#define SHORT 1 /* L of a file */
#define LONG 3
#define promiseFor(l) ((l) + 1) /* I1 */
#define DIAL 2 /* The longest pause between two dials */
#define max(a, b) ((a) > (b) -> (a) : (b))

byte way[3], span[3]; /* By the file with which it was started */
byte stored[3]; /* T3: the longest promise that may hold */
bool isMoving[3]; /* T4: it waits for the others */
byte startUp[3], holder[3], until[3];
byte lease[3]; /* Active while it runs, also after its daemon is gone */
byte registered = NOBODY, patience;
byte target, restarts, listens, dialIn;
bool isLost;

#ifdef PROMISE_OF_OWN_FILE /* T3 */
#define owed(voter, master) promiseFor(span[voter])
#else
#define owed(voter, master) promiseFor(span[master])
#endif

#define takesPart(m, w) (way[m] == w && !isMoving[m] && startUp[m] == 0)
#define isFreeFor(voter, m) (takesPart(voter, VOTES) && (until[voter] == 0 || holder[voter] == m) && (voter == m || lease[voter] == 0))
#define isHere(m) (way[m] == target -> 1 : 0)
/* Of voters a majority, since the rest can elect nobody; of those with a register all. */
#define haveCome (isHere(0) + isHere(1) + isHere(2) >= (target == REGISTER -> 2 : 3))

inline promise(voter, who)
{
    holder[voter] = who;
    until[voter] = owed(voter, who);
    stored[voter] = until[voter]
}

inline serve(who)
{
    printf("%d serves for %d ticks\n", who, span[who]);
    assert(lease[(who + 1) % 3] + lease[(who + 2) % 3] == 0);
    lease[who] = span[who]
}

inline restart(who, l, w)
{
    printf("%d is restarted with a lease of %d, way %d\n", who, l, w);
    restarts++;
#ifndef NO_TRANSITION /* T4 */
    isMoving[who] = isMoving[who] || way[who] != w;
#endif
    way[who] = w;
    span[who] = l;
    holder[who] = NOBODY;
    until[who] = 0;
#ifdef PROMISE_NOT_STORED /* T3, V3 */
    startUp[who] = promiseFor(l)
#else
    startUp[who] = max(promiseFor(l), stored[who])
#endif
}

#define mayRestart(m) (restarts < RESTARTS && way[m] != ALONE)

proctype machine(byte m)
{
end:
    do
    :: d_step { isFreeFor(m, m) && isFreeFor((m + 1) % 3, m) -> promise(m, m); promise((m + 1) % 3, m); serve(m) }
    :: d_step { isFreeFor(m, m) && isFreeFor((m + 2) % 3, m) -> promise(m, m); promise((m + 2) % 3, m); serve(m) }
    :: d_step { takesPart(m, REGISTER) && (patience == 0 || registered == m) -> /* E3 */
        registered = m;
        patience = owed((m + 1) % 3, m);
        stored[m] = promiseFor(span[m]);
        serve(m) }

    :: d_step { mayRestart(m) -> restart(m, SHORT, way[m]) }
    :: d_step { mayRestart(m) -> restart(m, LONG, way[m]) }
    :: d_step { mayRestart(m) && way[m] != target -> restart(m, span[m], target) }
    /* Who is seen in the new way has waited out its own promises and leases. */
    :: d_step { isMoving[m] && haveCome && startUp[0] + startUp[1] + startUp[2] == 0 ->
        printf("%d has seen the others come\n", m);
        isMoving[m] = false }

    :: d_step { !isLost && lease[m] == 0 && target == VOTES && way[m] == VOTES ->
        printf("%d has lost its state, and names nobody else\n", m);
        isLost = true;
        way[m] = ALONE;
        dialIn = DIAL;
#ifndef NOBODY_NAMED_IS_NOBODY_THERE /* V4 c */
        listens = DIAL + 1
#endif
        }
    /* Once it is dialled, it waits for whoever has turned up. */
    :: d_step { way[m] == ALONE && listens == 0 && dialIn > 0 -> serve(m) }
    od
}

#define countDown(x) x = (x > 0 -> x - 1 : 0)

init
{
    byte i;
    atomic {
        if :: target = VOTES :: target = REGISTER fi;
        if :: way[0] = VOTES :: way[0] = REGISTER fi;
        for (i : 0 .. 2) {
            if :: span[i] = SHORT :: span[i] = LONG fi;
            way[i] = way[0];
            holder[i] = NOBODY;
            run machine(i)
        }
        i = 0
    }
end:
    do
    :: d_step {
        printf("tick\n");
        for (i : 0 .. 2) {
            countDown(lease[i]);
            countDown(startUp[i]);
            countDown(until[i]);
            holder[i] = (until[i] == 0 -> NOBODY : holder[i])
        }
        i = 0;
        countDown(patience);
        countDown(listens);
        countDown(dialIn)
      }
    od
}
