/* Who may lead with which data: D1-D3, D5, D8 and D9 of docs/RULES.md for three machines that all have a copy.

   The election itself is one step here, since election.pml shows that there is one master at a time: whoever was master has
   ended when the next one is chosen (D2). A log is the token of each write in it. By the rule of Raft's logs (Ongaro 2014,
   §3.6.3) two copies with the same token at the same place have the same before it, too.

   Bounds: TERMS masterships, WRITES writes in a log. */

#define NONE 3
#define SPAN (WRITES + 1)
#define BEFORE 1 /* Token of what was written before there was a cluster; 0: nothing there */

typedef Copy {
    byte log[WRITES];
    byte received;
    byte replayed; /* A long query or a person may hold it up for as long as they like */
    bool isTouched; /* It is being fetched anew (D5) */
    byte before /* Its position until then */
}

Copy copy[3];
byte master = NONE;
byte term = BEFORE;
byte confirmed; /* So many writes, the last of them under ... */
byte confirmedIn;
byte elder = NONE; /* D9: it was elected before the database came in */

#define LAST(m, n) (n == 0 -> 0 : copy[m].log[n - 1])

#ifdef REPLAYED_TOKEN_COUNTS /* D1 */
#define TOKEN(m) LAST(m, copy[m].replayed)
#else
#define TOKEN(m) LAST(m, copy[m].received)
#endif

#ifdef EMPTY_COPY_WINS /* D8: an empty server has an offset, too */
#define POSITION(m) (copy[m].received == 0 -> WRITES : (TOKEN(m) == BEFORE -> 0 : TOKEN(m)) * SPAN + copy[m].received)
#else
#define POSITION(m) (TOKEN(m) * SPAN + copy[m].received)
#endif

#ifdef TOUCHED_COPY_FORGETS /* D5 */
#define KNOWN(m) POSITION(m)
#else
#define KNOWN(m) (copy[m].isTouched -> copy[m].before : POSITION(m))
#endif

#ifdef OLD_READING_COUNTS /* D2 */
byte noted[3];
#define SAID(m) noted[m]
#else
#define SAID(m) KNOWN(m)
#endif

#ifdef DATA_IGNORED /* D1 */
#define VOTES(voter, m) true
#else
#define VOTES(voter, m) (SAID(voter) <= POSITION(m))
#endif

#define FIRST(m) ((m + 1) % 3)
#define SECOND(m) ((m + 2) % 3)

#ifdef FIRST_START_BY_MAJORITY /* D8 */
#define ALL_HAVE_SAID(m) true
#else
#define ALL_HAVE_SAID(m) (TOKEN(m) > BEFORE || (VOTES(FIRST(m), m) && VOTES(SECOND(m), m)))
#endif

#define MAY_LEAD(m) (!copy[m].isTouched && ALL_HAVE_SAID(m) && (VOTES(FIRST(m), m) || VOTES(SECOND(m), m)))

#ifdef DATA_UNDER_MANDATE /* D9 */
#define MAY_PROMOTE(m) (elder == m || (elder == NONE && MAY_LEAD(m)))
#else
#define MAY_PROMOTE(m) (elder == NONE && MAY_LEAD(m))
#endif

/* What this copy has is a beginning of what the master has. */
#define FOLLOWS(m) (copy[m].received != 0 && copy[m].received <= copy[master].received \
    && copy[m].log[copy[m].received - 1] == copy[master].log[copy[m].received - 1])

inline write(m)
{
    copy[m].log[copy[m].received] = term;
    copy[m].received++;
    copy[m].replayed = copy[m].received
}

/* D3: the master and one other have it, and with it all before it. */
inline confirm(m)
{
    if
    :: LAST(m, copy[m].received) == term && copy[m].received > confirmed ->
        confirmed = copy[m].received;
        confirmedIn = term
    :: else
    fi
}

proctype machine(byte m)
{
    byte i;
end: /* The bounds end every run. */
    do
    :: atomic { elder == m -> elder = NONE; printf("%d steps down for the database\n", m) }
    :: atomic { master == NONE && term < TERMS + BEFORE && copy[m].received < WRITES && MAY_PROMOTE(m) ->
        elder = NONE;
        assert(confirmed == 0 || (copy[m].received >= confirmed && copy[m].log[confirmed - 1] == confirmedIn));
        master = m;
        term++;
        printf("%d leads with token %d and %d writes\n", m, term, copy[m].received);
        write(m)
      }
    :: atomic { master == m && copy[m].received < WRITES ->
        write(m);
        printf("%d writes\n", m)
      }
    :: atomic { master == m ->
        master = NONE;
        printf("%d has ended\n", m)
      }

    :: atomic { master != NONE && master != m && !copy[m].isTouched && FOLLOWS(m) && copy[m].received < copy[master].received ->
        copy[m].log[copy[m].received] = copy[master].log[copy[m].received];
        copy[m].received++;
        confirm(m);
        printf("%d receives a write of token %d\n", m, LAST(m, copy[m].received))
      }
    :: atomic { copy[m].replayed < copy[m].received ->
        copy[m].replayed = copy[m].received;
        printf("%d has replayed all\n", m)
      }

    :: atomic { master != NONE && master != m && !copy[m].isTouched && !FOLLOWS(m) ->
        copy[m].before = POSITION(m);
        copy[m].isTouched = true;
        for (i : 0 .. WRITES - 1) { copy[m].log[i] = 0 }
        i = 0;
        copy[m].received = 0;
        copy[m].replayed = 0;
        printf("%d removes its copy, which has other writes\n", m)
      }
    :: atomic { master != NONE && master != m && copy[m].isTouched ->
        for (i : 0 .. WRITES - 1) { copy[m].log[i] = copy[master].log[i] }
        i = 0;
        copy[m].received = copy[master].received;
        copy[m].replayed = copy[m].received;
        copy[m].isTouched = false;
        copy[m].before = 0;
        confirm(m);
        printf("%d has a new copy of %d writes\n", m, copy[m].received)
      }
#ifdef OLD_READING_COUNTS
    :: atomic { noted[m] != KNOWN(m) ->
        noted[m] = KNOWN(m);
        printf("%d reads its data\n", m)
      }
#endif
    od
}

init
{
    atomic {
        if
        :: true /* All are empty. */
        :: copy[0].log[0] = BEFORE;
           copy[0].received = 1;
           copy[0].replayed = 1;
           confirmed = 1;
           confirmedIn = BEFORE
        fi;
        if :: true :: elder = 0 :: elder = 1 fi;
        run machine(0);
        run machine(1);
        run machine(2)
    }
}
