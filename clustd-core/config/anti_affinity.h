#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

namespace clustd::config {

/// The anti-affinity settings from the configuration file of one instance.
struct AntiAffinitySettings
{
    QStringList avoid; ///< The instances named in `cluster.avoid`.
    /// True if the instance sets `failback`, which allows a healthy master to hand over to another
    /// machine.
    bool hasFailback = false;
};

/// Decides which instance moves away when instances that avoid each other are master on the same
/// machine. If both moved, they would meet on the next machine, again and again.
///
/// All machines reach the same decision as long as their configuration files are the same.
class AntiAffinity
{
public:
    /// @param files the settings by instance name, including all instances that are avoided
    /// directly or indirectly
    AntiAffinity(QString ownInstance, QMap<QString, AntiAffinitySettings> files);

    /// The instances that this instance avoids. A machine that is master of one of them is the last
    /// choice as the next master of this instance.
    [[nodiscard]] QStringList avoidedInstances() const;
    /// The instances that this instance gives way to. If one of them is master on the same machine,
    /// the master of this instance moves to another machine. The result is a subset of
    /// avoidedInstances().
    [[nodiscard]] QStringList givesWayTo() const;

private:
    /// Whether instance @p from avoids instance @p to, directly or through a chain of others.
    [[nodiscard]] bool avoidsTransitively(const QString &from, const QString &to) const;

    QString m_ownInstance;
    QMap<QString, AntiAffinitySettings> m_filesByInstance;
};

} // namespace clustd::config
