#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

namespace clustd::config {

/// The anti-affinity settings from the configuration file of one instance.
struct AvoidingFile
{
    QStringList avoid; ///< The instances named in `cluster.avoid`.
    /// True if `failback` is set, which allows a healthy master to hand over.
    bool movesBack = false;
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
    AntiAffinity(QString ownInstance, QMap<QString, AvoidingFile> files);

    /// The instances that this instance avoids. A machine that is master of one of them is the last
    /// choice as the next master of this instance.
    [[nodiscard]] QStringList apartFrom() const;
    /// The subset of apartFrom() that makes a running master of this instance move to another
    /// machine.
    [[nodiscard]] QStringList givesWayTo() const;

private:
    /// Whether instance @p from avoids instance @p to, directly or through a chain of others.
    [[nodiscard]] bool avoidsTransitively(const QString &from, const QString &to) const;

    QString m_ownInstance;
    QMap<QString, AvoidingFile> m_filesByInstance;
};

} // namespace clustd::config
