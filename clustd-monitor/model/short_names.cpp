#include "model/short_names.h"

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

/// So many letters fit everywhere.
constexpr qsizetype kShort = 12;

bool isBorder(QChar c)
{
    return c == u'-' || c == u'_' || c == u'.';
}

/// How many letters all of @p names begin with, up to a border, so that what is left of each begins
/// with a letter: "07" alone is no name.
qsizetype commonBegin(const QStringList &names)
{
    const QString &first = names.front();
    qsizetype common = first.size();
    for (const QString &name : names) {
        const auto [a, b] = std::mismatch(
            first.begin(), first.begin() + std::min(common, name.size()), name.begin());
        common = a - first.begin();
    }
    for (; common > 0; --common) {
        const bool isWhole = isBorder(first[common - 1])
            && std::all_of(names.begin(), names.end(), [common](const QString &name) {
                   return common < name.size() && name[common].isLetter();
               });
        if (isWhole)
            return common;
    }
    return 0;
}

/// The same for the end, from a border on.
qsizetype commonEnd(const QStringList &names)
{
    const QString &first = names.front();
    qsizetype common = first.size();
    for (const QString &name : names) {
        const auto [a, b] = std::mismatch(
            first.rbegin(), first.rbegin() + std::min(common, name.size()), name.rbegin());
        common = a - first.rbegin();
    }
    for (; common > 0; --common) {
        const bool isWhole = isBorder(first[first.size() - common])
            && std::all_of(names.begin(), names.end(), [common](const QString &name) {
                   return std::any_of(name.begin(), name.end() - std::min(common, name.size()),
                       [](QChar c) { return c.isLetter(); });
               });
        if (isWhole)
            return common;
    }
    return 0;
}

} // namespace

QHash<QString, QString> shortNames(const QStringList &names)
{
    QHash<QString, QString> made;
    QStringList own;
    for (const QString &name : names) {
        const qsizetype scheme = name.indexOf(u"://"_s);
        if (scheme >= 0)
            made.insert(name, name.sliced(scheme + 3));
        else
            own << name;
    }
    const bool areShort = std::all_of(
        own.begin(), own.end(), [](const QString &name) { return name.size() <= kShort; });
    QStringList cut = own;
    if (!areShort && own.size() > 1) {
        const qsizetype begin = commonBegin(cut);
        for (QString &name : cut)
            name.remove(0, begin);
        const qsizetype end = commonEnd(cut);
        for (QString &name : cut)
            name.chop(end);
    }
    for (qsizetype i = 0; i < own.size(); ++i)
        made.insert(own[i], cut[i]);
    return made;
}

QString withShortNames(QString text, const QStringList &names)
{
    constexpr qsizetype kEndKept = 12;
    QStringList longestFirst = names; // One may be a part of another.
    std::sort(longestFirst.begin(), longestFirst.end(),
        [](const QString &a, const QString &b) { return a.size() > b.size(); });
    if (names.isEmpty() || longestFirst.front().size() <= 2 * kEndKept)
        return text;
    const QHash<QString, QString> shorter = shortNames(names);
    for (const QString &name : std::as_const(longestFirst)) {
        const QString own = shorter.value(name);
        text.replace(name,
            own.size() > 2 * kEndKept + 1 ? own.first(kEndKept) + u'…' + own.last(kEndKept) : own);
    }
    return text;
}

QString withShortNames(const QString &text, const control::ClusterStatus &status)
{
    QStringList names;
    for (const control::NodeRow &node : status.nodes) {
        if (!node.id.isEmpty())
            names << node.id;
    }
    return withShortNames(text, names);
}

} // namespace clustd::monitor
