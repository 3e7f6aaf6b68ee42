#pragma once

#include <QByteArrayList>
#include <QString>

namespace clustd::runner {

/// Derives the password with which the database servers authenticate to each other, and caches it.
/// Thread: any single thread.
class ReplicationPassword
{
public:
    explicit ReplicationPassword(const QString &cluster)
        : m_cluster(cluster.toStdString())
    {
    }

    /// Uses the secret that @p keyId names, or else the first of @p secrets. After a change of the
    /// arguments, the call blocks for about 0.1 s per secret that must be stretched.
    /// @return an empty password if there was not enough memory for that
    [[nodiscard]] QByteArray derive(const QByteArrayList &secrets, const QByteArray &keyId);

private:
    std::string m_cluster;
    QByteArrayList m_secrets;
    QByteArray m_keyId;
    QByteArray m_password;
};

} // namespace clustd::runner
