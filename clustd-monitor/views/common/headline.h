#pragma once

#include "common/theme.h"

#include <QCoreApplication>
#include <QString>

namespace clustd::monitor {

/// Is the service served, and if not, why not? In the words of a headline, a window's title or a
/// list.
struct Headline
{
    Q_DECLARE_TR_FUNCTIONS(clustd::monitor::Headline)
public:
    Tone tone = Tone::Text; ///< Text: nothing to worry about
    QString news; ///< "cm-1 is master", "Not served"; printable
    QString more; ///< "address fails on cm-3"; printable, may be empty
    QString since = {}; ///< ISO time from which `news` holds; empty: not known
    bool isOfMore = false; ///< `since` is since when `more` is so, not `news`

    [[nodiscard]] static Headline of(const control::ClusterStatus &status);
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

    [[nodiscard]] static Margin of(const control::ClusterStatus &status);
};

} // namespace clustd::monitor
