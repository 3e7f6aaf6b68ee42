#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

namespace clustd::config {

/// The anti-affinity settings from the configuration file of one instance.
struct AntiAffinitySettings
{
    QStringList avoidedInstances; ///< The instances named in `cluster.avoid`.
    /// True if the instance sets `failback`, which allows a healthy master to hand over to another
    /// machine.
    bool isFailbackEnabled = false;
};

/// Resolves the conflict that arises when two instances avoid each other (`cluster.avoid`) but have
/// their masters on the same machine. This class picks the one instance that must switch over. If
/// both switched over, they would collide again on the next machine, indefinitely.
///
/// All machines reach the same decision as long as their configuration files are the same.
class AntiAffinity
{
public:
    /// @param files the settings by instance name. They must include every instance that
    /// @p thisInstanceName avoids, directly or indirectly.
    AntiAffinity(QString thisInstanceName, QMap<QString, AntiAffinitySettings> files);

    /// The instances that this instance avoids. When this instance elects a master, a machine that
    /// is already master of an avoided instance ranks last.
    [[nodiscard]] QStringList avoidedInstances() const;
    /// The subset of avoidedInstances() that takes precedence over this instance. If such an
    /// instance has its master on the same machine, this instance switches over.
    [[nodiscard]] QStringList instancesToYieldTo() const;

private:
    /// Whether instance @p from avoids instance @p to, directly or through a chain of others.
    [[nodiscard]] bool avoidsTransitively(const QString &from, const QString &to) const;

    QString m_thisInstanceName;
    QMap<QString, AntiAffinitySettings> m_settingsByInstance;
};

} // namespace clustd::config
