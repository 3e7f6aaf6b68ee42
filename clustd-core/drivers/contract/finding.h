#pragma once

#include <QString>

namespace clustd::drivers {

enum class Health { Ok, Warning, Fault };

/// One line of what `clustd doctor` finds out.
struct Finding
{
    QString subject; ///< "clock", "driver"
    Health health = Health::Ok;
    QString what; ///< The fact; of a fault, everybody reads it
    QString remedy; ///< Empty where all is well
    /// A start may succeed despite this fault, as only a shell knows what it will run.
    bool isGuess = false;
    /// The fault is a missing file, which a mount may bring.
    bool isOfFile = false;
    /// The fault is that somebody gave no answer in time, and may only be busy.
    bool isSilence = false;
    bool isForLastResort = false; ///< No matter where that resets the machine
    QString enabledUnit = {}; ///< The fault is that systemd starts this one at boot
    /// The fault is that something has what it needs, perhaps a driver that stops before it starts.
    bool isInUse = false;
    QString output = {}; ///< What a program printed; may hold a password, so only `doctor` shows it
};

} // namespace clustd::drivers
