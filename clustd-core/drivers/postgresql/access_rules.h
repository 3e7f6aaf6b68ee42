#pragma once

#include <QString>
#include <QStringList>

/// The rules in the text of a pg_hba.conf. Thread: any; no I/O.
namespace clustd::drivers {

/// The rules of @p text that mean the same on another host, in their order and without comments.
/// Rules that name other files are left out: a server does not start if such a file is missing.
[[nodiscard]] QStringList portableRules(const QString &text);

struct MergedRules
{
    QString text;
    QStringList added;
};
/// Adds the @p rules that @p text lacks. The first matching rule decides in PostgreSQL, so each
/// one is inserted directly after its predecessor in @p rules.
[[nodiscard]] MergedRules mergeRules(const QString &text, const QStringList &rules);

} // namespace clustd::drivers
