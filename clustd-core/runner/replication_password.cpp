#include "runner/replication_password.h"

#include "crypto/cluster_secret.h"

namespace clustd::runner {

QByteArray ReplicationPassword::derive(const QByteArrayList &secrets, const QByteArray &keyId)
{
    if (!m_password.isEmpty() && secrets == m_secrets && keyId == m_keyId)
        return m_password;
    m_secrets = secrets;
    m_keyId = keyId;
    m_password.clear();
    for (const QByteArray &secret : secrets) {
        const auto keys = crypto::keysOf(secret, m_cluster);
        const auto own = keys ? keys->credentialsFor(crypto::PeerRole::Driver, "replication")
                              : fail(keys.error());
        if (!own) {
            m_password.clear();
            break;
        }
        const bool isNamed = keys->keyId() == keyId;
        if (isNamed || m_password.isEmpty())
            m_password
                = QByteArrayView(own->psk.data(), crypto::Key32::size()).toByteArray().toHex();
        if (isNamed)
            break;
    }
    return m_password;
}

} // namespace clustd::runner
