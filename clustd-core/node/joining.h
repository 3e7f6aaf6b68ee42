#pragma once

#include "config/config_loader.h"
#include "mesh/mesh.h"
#include "node/event_log.h"
#include "node/own_machine.h"
#include "serving/control_backend.h"
#include "serving/invitations.h"

#include <functional>

namespace clustd::node {

/// How another machine gets the configuration: docs/PROTOCOL.md, Joining. Thread: the cluster
/// thread.
class Joining
{
public:
    /// The configuration that was last read, as another host would read it. Null: none can join.
    using ConfigFor = std::function<config::Loaded(const config::Host &)>;

    /// All outlive this.
    Joining(const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events, ConfigFor configFor);

    /// Whether a machine may come under @p name.
    [[nodiscard]] bool isInvited(const std::string &name) const;
    void invite(const QStringList &names, std::int64_t forMs, const serving::Asker &asker,
        const serving::Reply &reply);
    /// @param machines of the cluster, by now
    void join(const QString &invitation, const serving::Joiner &joiner,
        const std::vector<control::NodeRow> &machines, const serving::Reply &reply);

private:
    /// Empty: it can join.
    [[nodiscard]] QString refusal(
        const config::Loaded &loaded, const std::vector<control::NodeRow> &machines) const;

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    EventLog &m_events;
    const ConfigFor m_configFor;
    serving::Invitations m_invitations;
};

} // namespace clustd::node
