#include "mesh/secret_keys.h"

#include "crypto/cluster_secret.h"
#include "util/secret_form.h"

#include <algorithm>
#include <utility>

namespace clustd::mesh {

SecretKeys::SecretKeys(std::string cluster)
    : m_cluster(std::move(cluster))
{
}

bool SecretKeys::isReadyFor(const std::vector<QByteArray> &secrets) const
{
    return std::all_of(secrets.begin(), secrets.end(), [this](const QByteArray &secret) {
        return isGeneratedSecret(secret) || m_stretched.contains(secret);
    });
}

void SecretKeys::prepare(const std::vector<QByteArray> &secrets)
{
    std::vector<QByteArray> missing;
    std::copy_if(secrets.begin(), secrets.end(), std::back_inserter(missing),
        [this](const QByteArray &secret) { return !isReadyFor({secret}); });
    m_pool.start([this, missing] {
        std::map<QByteArray, QByteArray> made;
        for (const QByteArray &secret : missing) {
            if (const Result<QByteArray> strong = crypto::stretched(secret, m_cluster))
                made.emplace(secret, *strong);
        }
        QMetaObject::invokeMethod(
            this,
            [this, made] {
                m_stretched.insert(made.begin(), made.end());
                Q_EMIT ready();
            },
            Qt::QueuedConnection);
    });
}

Result<SecretKeys::Keys> SecretKeys::of(const std::vector<QByteArray> &secrets)
{
    Keys keys;
    for (const QByteArray &secret : secrets) {
        auto plain = crypto::ClusterKeys::derive(secret, m_cluster);
        if (!plain)
            return fail(plain.error());
        if (isGeneratedSecret(secret)) {
            keys.own.push_back(std::move(*plain));
            continue;
        }
        if (!m_stretched.contains(secret)) {
            const Result<QByteArray> strong = crypto::stretched(secret, m_cluster);
            if (!strong)
                return fail(strong.error());
            m_stretched.emplace(secret, *strong);
        }
        auto own = crypto::ClusterKeys::derive(m_stretched.at(secret), m_cluster);
        if (!own)
            return fail(own.error());
        keys.own.push_back(std::move(*own));
        keys.plain.push_back(std::move(*plain));
    }
    return keys;
}

} // namespace clustd::mesh
