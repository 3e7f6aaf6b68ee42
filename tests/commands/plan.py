"""Draws the next move from the seed. The weights depend on the cluster's situation, so that most commands make sense."""

import dataclasses
import random

MACHINES_MAX = 5
# These commands may be typed while another one runs.
CONCURRENT = ("join", "leave", "leave_all", "apply", "synchronous", "maintenance", "pause", "switchover", "rebuild")


@dataclasses.dataclass(frozen=True)
class Situation:
    machines: int
    away: int  # Machines that are off or cut off.
    vacancies: int  # Machines that are gone for good, but still listed.
    unfinished: int
    wants_synchronous: bool


@dataclasses.dataclass(frozen=True)
class Move:
    """Either a fault, or one or two commands with an optional fault while they run."""

    commands: tuple = ()
    fault: str = ""
    moment: float = 0.0  # When the fault strikes, as a fraction of the command's usual duration.


def generator(seed, *position):
    """Each move has its own generator, so that one different outcome does not change all later draws."""
    return random.Random(repr((seed, *position)))


def pick(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def pause_after_fault(rng):
    """Returns how long nothing is done, in units of `failover_within`. Some faults end before the cluster has noticed them."""
    return rng.choice((0, 0.3, 1, 2))


def moves_in_round(rng):
    return rng.randint(2, 6)


def command_weights(situation):
    size = min(situation.machines, MACHINES_MAX)
    has_others = size > 1
    return {
        "join": (0, 50, 30, 2, 1, 0)[size],
        "join_namesake": 0.5,
        "replace": 12 if situation.vacancies else (7 if situation.away else 3) * has_others,
        "remove": 1.5 * bool(situation.away or situation.vacancies),
        "leave": (0, 1, 2, 3, 6, 9)[size],
        "leave_all": 0.7 * has_others,
        "purge": 1.2,
        "apply": 1.5,
        "synchronous": 0.7 if situation.wants_synchronous else 7,
        "old_file": 2 * has_others,
        "old_file_after_leave": 0.7,
        "maintenance": 1.5 * has_others,
        "pause": 0.7,
        "switchover": 1.5 * has_others,
        "rebuild": 1.2 * has_others,
        "repeat": 5 * bool(situation.unfinished),
    }


def fault_during_command(rng):
    return pick(rng, {"": 10, "interrupt": 4, "power_cut": 3, "partition": 2, "reboot": 1})


def first_move(rng):
    return Move(("init",), fault_during_command(rng), rng.random())


def last_move(rng, situation):
    """Returns the move that ends a round, or None. If a command has weakened the protection of the data, this fault shows it."""
    return Move(fault="swap") if situation.away and situation.machines >= 2 and rng.random() < 0.5 else None


def next_move(rng, situation):
    if rng.random() < (0.4 if situation.machines >= 3 else 0.15):
        is_any_away = bool(situation.away)
        return Move(fault=pick(rng, {"power_cut": 4, "partition": 3, "reboot": 2, "swap": 6 * is_any_away, "bring_back": 2 * is_any_away}))
    weights = command_weights(situation)
    commands = [pick(rng, weights)]
    if commands[0] in CONCURRENT and rng.random() < 0.25:
        commands.append(commands[0] if rng.random() < 0.5 else pick(rng, {name: weights[name] for name in CONCURRENT}))
    return Move(tuple(commands), fault_during_command(rng), rng.random())
