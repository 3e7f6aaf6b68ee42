#include "node/status/cluster_identity.h"

#include "node/status/view_sources.h"

#include <QCryptographicHash>
#include <QStringList>

namespace clustd::node {

namespace {

/// A naive pair stores nothing in common, so its addresses identify it. The address that a peer
/// advertises overrides the configured one, because the peer uses it for its own result.
QString addressesOfPair(const ViewSources &sources)
{
    QStringList addresses{sources.self.config.server.remoteAddress.toString()};
    for (const mesh::PeerView &peer : sources.peers.machinesWithLinkState()) {
        const HeardPeer *heard = sources.peers.find(peer.id);
        const bool isAdvertised = heard != nullptr && !heard->detail.uri.isEmpty();
        addresses << (isAdvertised ? heard->detail.uri : peer.uri.toString());
    }
    addresses.sort();
    return addresses.join(u' ');
}

QString hashIdentity(const QByteArray &identity)
{
    return QString::fromLatin1(
        QCryptographicHash::hash(identity, QCryptographicHash::Sha256).first(6).toHex());
}

} // namespace

ClusterIdentity::ClusterIdentity(const std::optional<election::DurableState> &stored)
{
    if (stored)
        update(*stored);
}

QString ClusterIdentity::id(const ViewSources &sources, const election::VoterSet *set) const
{
    switch (sources.self.config.cluster.election) {
    case config::ElectionMode::Quorum:
        if (set != nullptr && set->identity().isSettled)
            return hashIdentity(QByteArray::number(quint64(set->identity().number)));
        break;
    case config::ElectionMode::Etcd:
        if (m_elector.starts_with("etcd "))
            return hashIdentity(QByteArray::fromStdString(m_elector));
        break;
    case config::ElectionMode::Naive:
        return hashIdentity(addressesOfPair(sources).toUtf8());
    }
    return {};
}

} // namespace clustd::node
