#include "node/state/cluster_plan.h"

#include "drivers/contract/driver_type.h"
#include "link/address.h"

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

mesh::MeshConfig meshConfig(const OwnMachine &self)
{
    const config::Config &settings = self.config;
    mesh::MeshConfig mesh;
    mesh.self = {self.nodeId(), self.incarnation};
    mesh.clusterName = settings.cluster.name.toStdString();
    mesh.secrets.push_back(settings.cluster.secret);
    mesh.secrets.insert(mesh.secrets.end(), settings.cluster.previousSecrets.begin(),
        settings.cluster.previousSecrets.end());
    mesh.bindAddress = link::addressToListenOn(settings.server.bindAddress);
    mesh.bindPort = settings.server.bindPort;
    mesh.remoteAddress = settings.server.remoteAddress;
    mesh.role = settings.cluster.role;
    mesh.priority = settings.cluster.priority;
    for (const config::Machine &machine : settings.cluster.machines)
        mesh.machines.push_back({machine.uri, machine.id, machine.role});
    for (const QString &entry : settings.revoked)
        mesh.revoked.push_back(entry.toStdString());
    mesh.software = u"clustd "_s + self.version;
    // With `naive`, a partition makes two masters. With etcd, no link protects the lease.
    mesh.refusesOldVersions = settings.cluster.election == config::ElectionMode::Quorum;
    mesh.heartbeat = settings.timing.uncappedHeartbeat;
    mesh.failoverWithin = settings.timing.failoverWithin;
    mesh.rtt = settings.timing.rtt;
    mesh.fastRedialTime = settings.timing.lease + settings.timing.suspension;
    mesh.source.ownAddress = QHostAddress(settings.server.remoteAddress.host());
    for (const drivers::DriverConfig &driver : settings.drivers) {
        for (const drivers::ExclusiveResource &resource : driver.type->owned(driver.own)) {
            if (resource.kind == drivers::ExclusiveResource::Kind::Address)
                mesh.source.virtualIps.emplace_back(resource.name);
        }
    }
    return mesh;
}

election::WantedChanged wantedMachines(const OwnMachine &self, const mesh::Mesh::Roster &roster)
{
    election::WantedChanged wanted;
    wanted.role = self.config.cluster.role;
    wanted.complete = roster.complete;
    std::vector<election::Member> members;
    const auto add = [&members](const NodeId &id, election::MachineRole role) {
        if (role != election::MachineRole::Standby)
            members.push_back({id, role == election::MachineRole::Witness});
    };
    add(self.nodeId(), self.config.cluster.role);
    for (const mesh::MachineAddress &machine : roster.machines) {
        if (!machine.id) {
            wanted.unmet.push_back(machine.uri.toString().toStdString());
            continue;
        }
        wanted.others.push_back(*machine.id);
        add(*machine.id, machine.role);
    }
    if (roster.complete) {
        // VoterSet sorts the members, so that equal sets compare as equal lists.
        wanted.wanted = election::VoterSet({}, std::move(members)).members();
    }
    return wanted;
}

} // namespace clustd::node
