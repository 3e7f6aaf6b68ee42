#include "config/anti_affinity.h"

#include <algorithm>
#include <utility>

namespace clustd::config {

AntiAffinity::AntiAffinity(QString thisInstanceName, QMap<QString, AntiAffinitySettings> files)
    : m_thisInstanceName(std::move(thisInstanceName))
    , m_settingsByInstance(std::move(files))
{
}

bool AntiAffinity::avoidsTransitively(const QString &from, const QString &to) const
{
    QStringList seen{from};
    for (qsizetype i = 0; i < seen.size(); ++i) {
        for (const QString &next : m_settingsByInstance.value(seen[i]).avoidedInstances) {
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
    QStringList names = m_settingsByInstance.value(m_thisInstanceName).avoidedInstances;
    // If the `cluster.avoid` settings form a cycle, every instance in the cycle avoids all the
    // others. For example, in the cycle A -> B -> C -> A, instance A avoids C as well as B.
    for (auto file = m_settingsByInstance.keyBegin(); file != m_settingsByInstance.keyEnd();
         ++file) {
        const QString &other = *file;
        if (avoidsTransitively(m_thisInstanceName, other)
            && avoidsTransitively(other, m_thisInstanceName))
            names += other;
    }
    names.removeAll(m_thisInstanceName);
    names.removeDuplicates();
    return names;
}

QStringList AntiAffinity::instancesToYieldTo() const
{
    const auto rank = [this](const QString &name) {
        return std::pair(m_settingsByInstance.value(name).isFailbackEnabled, name);
    };
    QStringList names = avoidedInstances();
    names.removeIf([&](const QString &other) {
        return avoidsTransitively(other, m_thisInstanceName)
            && rank(m_thisInstanceName) < rank(other);
    });
    return names;
}

} // namespace clustd::config
