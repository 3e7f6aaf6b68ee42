#pragma once

#include <QByteArray>
#include <QString>
#include <QStringList>

#include <optional>

/// Functions that extract and merge the access rules in the text of a pg_hba.conf file.
/// Thread: any. They do no I/O.
namespace clustd::drivers {

/// Returns the rules and include directives in @p text, in order and without comments.
[[nodiscard]] QStringList listHbaRules(const QString &text);

/// Returns the pg_hba.conf rules in @p text that can be copied to another host, in order and
/// without comments. Rules that refer to other files are omitted, because a server does not start
/// if such a file is missing.
[[nodiscard]] QStringList selfContainedHbaRules(const QString &text);

/// Returns the rules in @p text that start or stop matching when the server turns TLS on, and the
/// include directives, which may hide such rules.
[[nodiscard]] QStringList tlsDependentHbaRules(const QString &text);

struct MergedHbaRules
{
    QString fileContent;
    QStringList addedRules;
};
/// Adds the missing @p rules to the pg_hba.conf content @p text. Each new rule is inserted after
/// the rules that precede it in @p rules. The order matters, because PostgreSQL uses the first rule
/// that matches.
[[nodiscard]] MergedHbaRules mergeHbaRules(const QString &text, const QStringList &rules);

/// Replaces the rule that admits the role `clustd` with one that rejects it, at the top of the
/// file. Deleting the rule would not be enough, because a rule for all users may follow. Returns
/// std::nullopt if @p text has neither kind of rule.
[[nodiscard]] std::optional<QByteArray> withClustdLoginRejected(const QByteArray &text);
/// Removes the line that withClustdLoginRejected() has added.
[[nodiscard]] QByteArray withoutClustdLoginRejection(QByteArray text);

} // namespace clustd::drivers
