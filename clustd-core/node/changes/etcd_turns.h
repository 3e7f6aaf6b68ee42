#pragma once

#include "control/control_api.h"
#include "etcd/gateway.h"
#include "etcd/members.h"
#include "node/state/own_machine.h"

#include <QDateTime>
#include <QJsonObject>

#include <functional>
#include <optional>
#include <vector>

namespace clustd::node {

/// Records the turns in etcd (H4), in the key PREFIX/turns. The key has no lease, so a turn
/// outlasts its holder's entry. All clusters under the prefix share it, because they share etcd's
/// majority.
///
/// Thread: the cluster thread. No callback is called after the servers are destroyed.
class EtcdTurns
{
public:
    /// What etcd held, and how its members were, at one moment.
    struct Snapshot
    {
        etcd::KeyValue key;
        std::vector<etcd::ListedMember> members = {};
    };
    struct Turn
    {
        election::MaintenanceKind kind = election::MaintenanceKind::Host;
        QDateTime until = {}; ///< Invalid unless the maintenance ends by itself.

        friend bool operator==(const Turn &, const Turn &) = default;
    };
    using Read = std::function<void(const Result<Snapshot> &)>;
    /// Receives false if another write came first.
    using Written = std::function<void(const Result<bool> &)>;

    /// All arguments must outlive this object.
    EtcdTurns(const OwnMachine &self, etcd::Servers &servers);

    [[nodiscard]] QString key() const { return QString::fromUtf8(m_key); }
    /// Reads the key alone.
    void read(etcd::Urgency urgency, const Read &done);
    /// Reads the key, and then asks for the members. @p self is this machine's row in the status.
    void survey(const control::NodeRow &self, const Read &done);
    /// Records @p turn for this machine, or removes the turn of @p machine, unless the key has
    /// changed since @p seen. A machine of another cluster is named CLUSTER/ID.
    void record(const Snapshot &seen, const Turn &turn, const Written &done);
    void remove(const Snapshot &seen, const QString &machine, const Written &done);

    [[nodiscard]] std::optional<Turn> turnOf(const QString &machine, const Snapshot &seen) const;
    /// Adds the holders and etcd's members to @p status.
    void addTo(control::ClusterStatus &status, const Snapshot &seen) const;

private:
    [[nodiscard]] QString entryNameOf(const QString &machine) const;
    void write(const Snapshot &seen, const QJsonObject &entries, const Written &done);

    const OwnMachine &m_self;
    etcd::Servers &m_servers;
    const QByteArray m_key;
};

} // namespace clustd::node
