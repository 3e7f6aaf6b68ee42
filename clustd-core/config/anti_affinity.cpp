#include "config/anti_affinity.h"

#include <algorithm>
#include <utility>

namespace clustd::config {

AntiAffinity::AntiAffinity(QString own, QMap<QString, AvoidingFile> files)
    : m_own(std::move(own))
    , m_files(std::move(files))
{
}

bool AntiAffinity::leadsTo(const QString &from, const QString &to) const
{
    QStringList seen{from};
    for (qsizetype i = 0; i < seen.size(); ++i) {
        for (const QString &next : m_files.value(seen[i]).avoid) {
            if (next == to)
                return true;
            if (!seen.contains(next))
                seen += next;
        }
    }
    return false;
}

QStringList AntiAffinity::apartFrom() const
{
    QStringList names = m_files.value(m_own).avoid;
    // In a circle each is to be alone, whomever its own file names.
    for (auto file = m_files.keyBegin(); file != m_files.keyEnd(); ++file) {
        const QString &other = *file;
        if (leadsTo(m_own, other) && leadsTo(other, m_own))
            names += other;
    }
    names.removeAll(m_own);
    names.removeDuplicates();
    return names;
}

QStringList AntiAffinity::givesWayTo() const
{
    const auto rank
        = [this](const QString &name) { return std::pair(m_files.value(name).movesBack, name); };
    QStringList names = apartFrom();
    names.removeIf(
        [&](const QString &other) { return leadsTo(other, m_own) && rank(m_own) < rank(other); });
    return names;
}

} // namespace clustd::config
