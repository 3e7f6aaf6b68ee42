"""Draws the next move from the seed. The weights depend on the cluster's situation, so that most commands make sense."""

import dataclasses
import random

MACHINES_MAX = 5
# These commands may be typed while another one runs.
CONCURRENT = ("join", "leave", "leave_all", "apply", "synchronous", "maintenance", "pause", "switchover", "rebuild")
FAULTS = ("stall", "lag", "odd_file", "blackout", "swap", "bring_back", "restore_machine", "restore_data", "recreate_data", "burn")
LAG_FAULTS = ("all_lag", "exceed_max_lag", "bulk_load", "wal_switches", "master_fails", "master_restarts", "master_returns", "catch_up", "late_mount")
MOVES_AWAY = {"master_leaves": 4, "switchover": 3, "master_maintenance": 2, "drill": 0.5}
# Independent draws rarely line up the three or four moves that endanger data. A round with a theme draws one move from each of the
# theme's tables instead. An empty name skips the step.
THEMES = {
    "planned move": ({"stall": 4, "lag": 1}, {"replica_leaves": 3, "stall": 2, "synchronous": 1, "role": 1, "": 1}, MOVES_AWAY, {**MOVES_AWAY, "": 15}),
    "lost data": ({"lag": 3, "stall": 2, "": 1}, {"restore_machine": 4, "restore_data": 2, "recreate_data": 2, "burn": 2}, {"replace": 1}),
    "blackout": ({"odd_file": 3, "": 1}, {"lag": 1, "stall": 1, "": 2}, {"blackout": 1}),
    "new layout": ({"lag": 2, "stall": 1, "": 2}, {"synchronous": 1, "": 3}, {"role": 2, "readdress": 1}, {"swap": 2, "blackout": 1, "": 1}),
    "cancelled command": ({"leave": 3, "join": 2}, {"bring_back": 1}, {"cancel": 1}, {"without_daemon": 1, "": 2}),
    "lagging replica": ({"all_lag": 5, "lag": 1, "stall": 1}, {"exceed_max_lag": 1}, {"master_restarts": 1, "": 4},
                        {"blackout": 5, "swap": 2, "master_fails": 2, "master_returns": 2, "switchover": 0.5, "master_leaves": 0.5}),
    "caught up": ({"all_lag": 1}, {"exceed_max_lag": 1}, {"catch_up": 1}, {"master_fails": 1}),
    "late mount": ({"lag": 3, "": 1}, {"exceed_max_lag": 1}, {"late_mount": 1}),
    "bulk load": ({"bulk_load": 2, "wal_switches": 1}, {"master_fails": 6, "blackout": 1, "switchover": 1}),
}
LAG_THEMES = {"lagging replica": 12, "caught up": 3, "late mount": 4, "bulk load": 6}
STATUS_THEME = "status"  # Its rounds consist of experiments, each of which begins with some of these disturbances.
DISTURBANCES = {"failed_switchovers": 4, "failed_start": 3, "untried_start": 1, "failed_check": 4, "blocked_address": 2, "blocked_probe": 0.7,
                "absent_machine": 1.5, "maintenance": 1, "switchover": 1, "stopped_replica": 4, "stalled_replica": 3, "held_replay": 3}
TURNS_THEME = "turns"  # In its rounds, all hosts ask for their turn at once.
INAPPLICABLE = {"postgresql": (), "exec": ("held_replay",), "unit": ("held_replay", "stopped_replica", "stalled_replica")}


@dataclasses.dataclass(frozen=True)
class Situation:
    machines: int
    away: int  # Machines that are off, cut off, stalled or without their daemon.
    vacancies: int  # Machines that are gone for good, but still listed.
    unfinished: int
    wants_synchronous: bool
    roles: tuple


@dataclasses.dataclass(frozen=True)
class Move:
    """Either a fault, or one or two commands with an optional fault while they run."""

    commands: tuple = ()
    fault: str = ""
    moment: float = 0.0  # When the fault strikes, as a fraction of the command's usual duration. None: once the command has stored progress.


def generator(seed, *position):
    """Each move has its own generator, so that one different outcome does not change all later draws."""
    return random.Random(repr((seed, *position)))


def pick(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def pause_after_fault(rng):
    """Returns how long nothing is done, in units of `failover_within`. Some faults end before the cluster has noticed them."""
    return rng.choice((0, 0.3, 1, 2))


def theme(rng, is_asynchronous):
    """Returns the name of the round's theme, or an empty string for a round of independent moves."""
    weights = {"": 8, "late mount": 1, "planned move": 3, "lost data": 3.5, "blackout": 1.5, "new layout": 2.5, "cancelled command": 1.5}
    return pick(rng, weights | LAG_THEMES if is_asynchronous else weights)


def scheduled_theme(number):
    """Returns the theme that a round has because of its number, or None. These rounds are long, and a short run has none."""
    return {7: STATUS_THEME, 0: TURNS_THEME}.get(number % 8)


def disturbances(rng, driver):
    weights = {name: weight for name, weight in DISTURBANCES.items() if name not in INAPPLICABLE[driver]}
    return list(dict.fromkeys(pick(rng, weights) for _ in range(rng.choice((1, 1, 2, 2, 3)))))


def themed_move(rng, situation, name, step):
    """Returns None if the step is skipped."""
    move = pick(rng, THEMES[name][step])
    if name == "lost data" and step == 0 and "witness" in situation.roles and rng.random() < 0.8:
        return None  # If the only replica lags, nothing depends on its data (D4).
    if not move or move in FAULTS + LAG_FAULTS:
        return Move(fault=move) if move else None
    if name == "cancelled command" and step == 0:
        return Move((move,), pick(rng, {"interrupt": 1, "power_cut": 2}), None)
    return Move((move,), fault_during_command(rng) if rng.random() < 0.2 else "", rng.random())


def moves_in_round(rng):
    return rng.randint(2, 6)


def command_weights(situation):
    size = min(situation.machines, MACHINES_MAX)
    has_others = size > 1
    return {
        "join": (0, 50, 30, 2, 1, 0)[size],
        "join_namesake": 0.5,
        "replace": 12 if situation.vacancies else (7 if situation.away else 3) * has_others,
        "remove": 1.5 if situation.away or situation.vacancies else 0.5 * (size > 2),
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
        "drill": 0.4 * has_others,
        "role": (6 if "standby" in situation.roles else 1.5) * has_others,
        "readdress": 1 * has_others,
        "rotate": 0.5,
        "without_daemon": (0, 1, 6, 2, 2, 2)[size],
        "cancel": 4 * bool(situation.unfinished),
        "repeat": 5 * bool(situation.unfinished),
    }


def fault_during_command(rng):
    return pick(rng, {"": 10, "interrupt": 4, "power_cut": 3, "partition": 2, "reboot": 1, "blackout": 0.5})


def first_move(rng):
    return Move(("init",), fault_during_command(rng), rng.random())


def last_move(rng, situation):
    """Returns the move that ends a round, or None. If a command has weakened the protection of the data, this fault shows it."""
    return Move(fault="swap") if situation.away and situation.machines >= 2 and rng.random() < 0.5 else None


def next_move(rng, situation):
    if rng.random() < (0.4 if situation.machines >= 3 else 0.15):
        is_any_away = bool(situation.away)
        return Move(fault=pick(rng, {"power_cut": 4, "partition": 3, "reboot": 2, "stop": 1, "stall": 2, "blackout": 1, "restore_machine": 0.5,
                                     "restore_data": 0.5, "recreate_data": 0.5, "swap": 6 * is_any_away, "bring_back": 2 * is_any_away}))
    weights = command_weights(situation)
    commands = [pick(rng, weights)]
    if commands[0] in CONCURRENT and rng.random() < 0.25:
        commands.append(commands[0] if rng.random() < 0.5 else pick(rng, {name: weights[name] for name in CONCURRENT}))
    return Move(tuple(commands), fault_during_command(rng), rng.random())
