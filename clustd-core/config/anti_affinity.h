#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

namespace clustd::config {

/// What one file says of keeping services apart.
struct AvoidingFile
{
    QStringList avoid; ///< `cluster.avoid`
    bool movesBack
        = false; ///< The instance has a `failback`, so its role can leave a machine that serves
};

/// Which of several instances gives way where they avoid each other, so that they part and stay:
/// if both did, both would go to the same machine, again and again.
///
/// The same on all machines, as long as the files are.
class AntiAffinity
{
public:
    /// @param files by the name of their instance, with all that are named there, one by another
    AntiAffinity(QString ownInstance, QMap<QString, AvoidingFile> files);

    /// While this machine is master of one of them, it is the last choice as the next master here.
    [[nodiscard]] QStringList apartFrom() const;
    /// Those of apartFrom() for which a master that serves leaves.
    [[nodiscard]] QStringList givesWayTo() const;

private:
    /// Whether @p from avoids @p to, or one that does.
    [[nodiscard]] bool avoidsTransitively(const QString &from, const QString &to) const;

    QString m_ownInstance;
    QMap<QString, AvoidingFile> m_filesByInstance;
};

} // namespace clustd::config
