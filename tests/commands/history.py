"""What a run records for the judge. Times are seconds since the start of the run, on one monotonic clock.

A `host` is the label of a disk, so a replacement differs from the machine whose name it takes.
"""

import dataclasses
import enum


class Outcome(enum.Enum):
    DONE = "done"
    REFUSED = "refused"
    UNFINISHED = "unfinished"  # Interrupted, timed out or failed.


@dataclasses.dataclass
class Span:
    """A host gave the same answer twice on one connection.

    The span begins when the first answer arrived and ends when the last question was sent, so a slow observer only shortens it.
    """

    host: str
    begin: float
    end: float


@dataclasses.dataclass
class Tenure(Span):
    """The status of the host said that it was the active master."""

    boot: int = 1
    cluster: str = ""  # Changes with each `init`, after which the tokens start again.
    token: int = 1
    voters: tuple = ()
    is_synchronous: bool = False


@dataclasses.dataclass
class Write:
    """A row whose commit the database has acknowledged."""

    row: int
    host: str
    sent: float
    committed: float
    wal_before: int = 0  # The commit record lies between these two WAL positions. Both are 0 for a service without WAL.
    wal_after: int = 0


@dataclasses.dataclass
class Audit:
    """The rows that the primary returned to a query sent at `time`."""

    time: float
    host: str
    rows: frozenset


@dataclasses.dataclass
class Command:
    """A command that was typed, or a file that was edited."""

    host: str
    text: str
    begin: float
    end: float
    outcome: Outcome
    changes_cluster: bool  # It is meant to change files or voters.


@dataclasses.dataclass
class Snapshot:
    time: float
    files: dict  # (host, path) -> content, or None if the file does not exist.


@dataclasses.dataclass
class Removal:
    """A machine was taken away while the master said that the cluster could lose one. Nothing else was done until `deadline`."""

    host: str
    can_lose: int
    leases_end: float  # A lease from before the removal has expired by then.
    deadline: float


@dataclasses.dataclass
class Recovery:
    """All machines that still exist were back at `begin`."""

    begin: float
    deadline: float  # For the service.
    end: float = 0.0
    problem: str = ""  # Why the cluster was not complete at `end`; empty if it was.


@dataclasses.dataclass
class PlannedMove:
    """A command that may move the service was typed under a steady master. No fault began or ended until `audit`, or else `deadline`."""

    text: str
    master: str
    primary_since: float  # An earlier failover may have lost the master's writes from before this time.
    deadline: float = 0.0
    audit: Audit = None  # Of the first primary after the command.


@dataclasses.dataclass
class Blackout:
    """All machines of a synchronous cluster lost power, and were back at `end`. At most one file asked for another mode until `deadline`."""

    end: float
    deadline: float


@dataclasses.dataclass
class Majority:
    """After a blackout, a majority of the voters that includes the previous master was back with its data at `begin`."""

    hosts: tuple
    begin: float
    deadline: float


@dataclasses.dataclass
class CatchUp:
    """At `begin`, three or more voters were present and all replicas had caught up. Nothing else was done until `deadline`."""

    begin: float
    deadline: float
    can_lose: int  # The highest that the master reported.


@dataclasses.dataclass
class Alarm:
    time: float
    machine: str
    code: str
    text: str


@dataclasses.dataclass
class Verdict(Span):
    """What a machine said at the end of a steady state that had outlasted the documented delay."""

    client_works: bool
    is_in_majority: bool
    readings: tuple  # (first word, exit code) of each `clustd status`.


@dataclasses.dataclass
class Forecast:
    """The answer of `clustd whatif --json` on one host."""

    host: str
    exit_code: int
    reply: dict

    def __str__(self):
        return f"{self.reply['master'] or 'no master'} (exit {self.exit_code}): {self.reply['why']}"


@dataclasses.dataclass
class PowerCut:
    """A machine lost power in a steady state, and nothing else was done until the next one. Machines appear by name."""

    time: float
    victim: str
    master: str
    can_lose: int  # The highest that a machine of the majority reported.
    forecasts: tuple
    served_by: str = None  # None if the client did not work again.
    elected: tuple = ()  # The machines that began a tenure afterwards.
    met_hidden_fault: bool = False  # One of them had a fault of which clustd could have no evidence.
    may_be_blocked: bool = False  # A surviving replica was stopped or in maintenance, so its vote was uncertain.
    was_lease_lost: bool = False  # The host was so busy that a master lost its lease, which is a second failure.


@dataclasses.dataclass
class TurnRace:
    """All hosts without a turn asked for one at `begin`. Those that got one were off until the service worked, or until `deadline`.

    Machines appear by name.
    """

    begin: float
    voters: tuple
    holders: tuple  # Also those that still had the turn of an earlier race.
    must_succeed: bool  # Every host had said that it may stop, and no master lost its lease.
    leases_end: float  # A lease from before the last shutdown has expired by then.
    deadline: float


@dataclasses.dataclass
class History:
    is_replicated: bool = True  # Otherwise each host has its own rows.
    max_lag: int = 16 << 20  # Bytes.
    primaries: list = dataclasses.field(default_factory=list)  # Spans in which a copy of the service's database was not in recovery.
    tenures: list = dataclasses.field(default_factory=list)
    writes: list = dataclasses.field(default_factory=list)
    audits: list = dataclasses.field(default_factory=list)
    commands: list = dataclasses.field(default_factory=list)
    snapshots: list = dataclasses.field(default_factory=list)
    removals: list = dataclasses.field(default_factory=list)
    recoveries: list = dataclasses.field(default_factory=list)
    moves: list = dataclasses.field(default_factory=list)
    blackouts: list = dataclasses.field(default_factory=list)
    majorities: list = dataclasses.field(default_factory=list)
    catch_ups: list = dataclasses.field(default_factory=list)
    alarms: list = dataclasses.field(default_factory=list)
    former_witnesses: list = dataclasses.field(default_factory=list)  # Spans from a witness's new role to the end of that round, by machine name.
    verdicts: list = dataclasses.field(default_factory=list)
    power_cuts: list = dataclasses.field(default_factory=list)
    turn_races: list = dataclasses.field(default_factory=list)
    unsteady_states: int = 0  # How often no verdict could be judged.
