#pragma once

#include "common/theme.h"

#include <QCoreApplication>
#include <QString>

namespace clustd::monitor {

/// The verdict and the master, as the first line of the header shows them.
struct Headline
{
    Q_DECLARE_TR_FUNCTIONS(clustd::monitor::Headline)
public:
    Tone tone = Tone::Text;
    QString news; ///< "NOT SERVED"; printable
    QString more; ///< "cm-1 is master"; printable, may be empty
    QString since = {}; ///< ISO time from which `news` holds; empty: not known
    bool isOfMore = false; ///< `since` is since when `more` is so, not `news`

    [[nodiscard]] static Headline of(
        const control::ClusterStatus &status, const control::Diagnosis &diagnosis);
    /// Of a @p status that is @p ageMs old, as nobody answers any more.
    [[nodiscard]] static Headline ofOld(const control::ClusterStatus &status, qint64 ageMs);
};

/// How many more machines may fail, where that is of any use: empty while nobody is served, or
/// nobody would take over.
struct Margin
{
    Q_DECLARE_TR_FUNCTIONS(clustd::monitor::Margin)
public:
    Tone tone = Tone::Text;
    QString text;

    [[nodiscard]] static Margin of(const control::ClusterStatus &status, control::Verdict verdict);
};

/// Returns the cause, the remedy and the driver's output as one printable line.
[[nodiscard]] QString problemWords(const control::Problem &problem);

} // namespace clustd::monitor
