#include "drivers/postgresql/files/access_rules.h"

#include "drivers/postgresql/files/data_directory.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kLoginRejectionLine
    = "host all,replication clustd all reject  # clustd no longer manages this server\n";

/// Splits @p text into lines. A line that ends with a backslash stays joined to the next line.
QStringList splitIntoLogicalLines(const QString &text)
{
    static const QRegularExpression lineEnd(u"(?<!\\\\)\n"_s);
    return text.split(lineEnd);
}

/// Normalizes a pg_hba.conf line: removes its comment and joins its fields with single spaces.
/// Returns an empty string if the line holds no rule.
QString normalizedHbaRule(QString line)
{
    static const QRegularExpression field(u"#.*|(?:\"[^\"]*\"|[^\\s\"#])+"_s);
    QStringList fields;
    line.remove(u"\\\n"_s);
    for (const QRegularExpressionMatch &match : field.globalMatch(line)) {
        if (!match.capturedView().startsWith(u'#'))
            fields += match.captured();
    }
    return fields.join(u' ');
}

} // namespace

QStringList listHbaRules(const QString &text)
{
    QStringList rules = splitIntoLogicalLines(text);
    std::ranges::transform(rules, rules.begin(), normalizedHbaRule);
    rules.removeAll(QString());
    return rules;
}

QStringList selfContainedHbaRules(const QString &text)
{
    static const QRegularExpression namesFile(u"^include|[ ,]@"_s);
    QStringList rules = listHbaRules(text);
    rules.removeIf([](const QString &rule) { return rule.contains(namesFile); });
    return rules;
}

QStringList tlsDependentHbaRules(const QString &text)
{
    static const QRegularExpression type(u"^\"?(hostssl|hostnossl|include)"_s);
    return listHbaRules(text).filter(type);
}

MergedHbaRules mergeHbaRules(const QString &text, const QStringList &rules)
{
    QStringList lines = splitIntoLogicalLines(text);
    QStringList normalizedLines(lines.size());
    std::transform(lines.cbegin(), lines.cend(), normalizedLines.begin(), normalizedHbaRule);
    // New rules are inserted before the file's first rule, or at the end if the file has no rules.
    qsizetype insertAt = 0;
    while (insertAt < normalizedLines.size() - 1 && normalizedLines[insertAt].isEmpty())
        ++insertAt;
    QStringList added;
    for (const QString &rule : rules) {
        if (const qsizetype found = normalizedLines.indexOf(rule); found >= 0) {
            insertAt = std::max(insertAt, found + 1);
            continue;
        }
        lines.insert(insertAt, rule + u"  # copied by clustd join"_s);
        normalizedLines.insert(insertAt++, rule);
        added += rule;
    }
    if (!added.isEmpty() && !lines.last().isEmpty())
        lines += QString();
    return {lines.join(u'\n'), added};
}

std::optional<QByteArray> withClustdLoginRejected(const QByteArray &text)
{
    const QString admission = selfContainedHbaRules(requiredHbaRules(u"postgres"_s)).constLast();
    QByteArrayList lines = withoutClustdLoginRejection(text).split('\n');
    lines.removeIf([&admission](const QByteArray &line) {
        return normalizedHbaRule(QString::fromLatin1(line)) == admission
            || line.startsWith("# clustd: the machines");
    });
    QByteArray remaining = lines.join('\n');
    if (remaining == text)
        return std::nullopt;
    return remaining.prepend(kLoginRejectionLine);
}

QByteArray withoutClustdLoginRejection(QByteArray text)
{
    return text.replace(kLoginRejectionLine, "");
}

} // namespace clustd::drivers
