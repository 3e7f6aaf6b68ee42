#pragma once

#include "control/control_api.h"
#include "control/verdict.h"

#include <vector>

/// Judges a cluster. Every view displays this result, and has no rules of its own. Thread: any.
namespace clustd::control {

/// One thing that is wrong with a cluster. docs/STATUS.md lists the codes. The texts may quote
/// other machines, so pass them through printable() before you display them.
struct Problem
{
    enum class Level {
        Advice, ///< The cluster works as it should.
        Warning, ///< The service runs, but the cluster needs attention.
        Critical ///< The service is down, or may run twice.
    };

    QString code; ///< Scripts depend on it. An alarm keeps its own code.
    Level level = Level::Warning;
    QStringList machines;
    QString cause; ///< A short clause, such as "cm-3 is unreachable".
    QString remedy; ///< Whole sentences, whose commands work as printed.
    Output output = QString(); ///< What the failing driver printed.
    bool isAlarm = false; ///< ClusterStatus::alarms lists the problem too.
    QStringList drivers = {}; ///< The drivers that an alarm is about.

    friend bool operator==(const Problem &, const Problem &) = default;
};

struct Diagnosis
{
    Verdict verdict = Verdict::Ok;
    QString word; ///< The first word of the status, such as "NOT SERVED". It is never translated.
    std::vector<Problem> problems; ///< The worst comes first.

    /// Returns the problem that explains the verdict, or null if the verdict is Ok.
    [[nodiscard]] const Problem *worst() const
    {
        return verdict == Verdict::Ok || problems.empty() ? nullptr : &problems.front();
    }
    friend bool operator==(const Diagnosis &, const Diagnosis &) = default;
};

/// Judges @p status, which may come from an earlier release. The function reads no clock and keeps
/// no state. The texts are English unless the application has installed a translator.
[[nodiscard]] Diagnosis diagnose(const ClusterStatus &status);

/// Returns "advice", "warning" or "critical".
[[nodiscard]] QString toText(Problem::Level level);
[[nodiscard]] QCborMap toCbor(const Problem &problem);

/// The content of the event `verdict-changed`.
struct VerdictChange
{
    Diagnosis diagnosis; ///< It has at most one problem, the worst.
    int canLose = 0;
    bool isCutOff = false; ///< The machine was isolated, so the others may have had a master.
    /// The machines that no reachable machine heard. Earlier releases did not record them.
    QStringList unreachable = {};
};

[[nodiscard]] QCborMap verdictEventDetail(const ClusterStatus &status);
/// Returns nothing if @p detail has no verdict that this release knows.
[[nodiscard]] std::optional<VerdictChange> parseVerdictEvent(const QCborMap &detail);

} // namespace clustd::control
