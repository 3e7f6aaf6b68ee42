#include "config/anti_affinity.h"

#include <algorithm>
#include <utility>

namespace clustd::config {

AntiAffinity::AntiAffinity(QString ownInstance, QMap<QString, AntiAffinitySettings> files)
    : m_ownInstance(std::move(ownInstance))
    , m_filesByInstance(std::move(files))
{
}

bool AntiAffinity::avoidsTransitively(const QString &from, const QString &to) const
{
    QStringList seen{from};
    for (qsizetype i = 0; i < seen.size(); ++i) {
        for (const QString &next : m_filesByInstance.value(seen[i]).avoid) {
            if (next == to)
                return true;
            if (!seen.contains(next))
                seen += next;
        }
    }
    return false;
}

QStringList AntiAffinity::avoidedInstances() const
{
    QStringList names = m_filesByInstance.value(m_ownInstance).avoid;
    // If the `avoid` settings form a cycle, every instance in the cycle avoids all the others,
    // including those that it does not name directly.
    for (auto file = m_filesByInstance.keyBegin(); file != m_filesByInstance.keyEnd(); ++file) {
        const QString &other = *file;
        if (avoidsTransitively(m_ownInstance, other) && avoidsTransitively(other, m_ownInstance))
            names += other;
    }
    names.removeAll(m_ownInstance);
    names.removeDuplicates();
    return names;
}

QStringList AntiAffinity::givesWayTo() const
{
    const auto rank = [this](const QString &name) {
        return std::pair(m_filesByInstance.value(name).hasFailback, name);
    };
    QStringList names = avoidedInstances();
    names.removeIf([&](const QString &other) {
        return avoidsTransitively(other, m_ownInstance) && rank(m_ownInstance) < rank(other);
    });
    return names;
}

} // namespace clustd::config
