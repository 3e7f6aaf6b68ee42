#pragma once

#include "commands/control_session.h"

#include <QStringList>

#include <map>
#include <optional>

namespace clustd::daemon {

/// Compares which of the service's TCP ports answer under the two masters of a drill. One third
/// machine makes all connections, because a master's own connections bypass its firewall.
///
/// Thread: main. The calls block in an event loop of their own.
class DrillPorts
{
public:
    /// @param session outlives this object
    explicit DrillPorts(ControlSession &session)
        : m_session(session)
    {
    }

    /// Chooses the third machine, and probes under the present master.
    /// @param switchover the parameters of the drill's first move
    void begin(const control::ClusterStatus &status, const QCborMap &switchover);
    /// Probes after a move to @p master. Ports that have answered before get some time to open.
    void probeUnder(const QString &master);

    /// Returns why the drill fails, or an empty string.
    [[nodiscard]] QString trouble() const;
    /// Returns what the drill could not verify.
    [[nodiscard]] QStringList notes() const;

private:
    struct Sample
    {
        qint64 configuredCount = 0;
        QStringList open;
        QStringList closed;
    };

    [[nodiscard]] std::optional<Sample> probeFrom(const QString &machine);
    void record(const QString &master, const Sample &sample);
    [[nodiscard]] QStringList onceOpenAmong(QStringList endpoints) const;

    ControlSession &m_session;
    QString m_prober; ///< Empty if no machine can probe.
    std::map<QString, QString>
        m_openUnder; ///< For each endpoint, a master under which it answered.
    std::map<QString, QStringList> m_closedUnder; ///< For each master, the latest closed endpoints.
    QStringList m_notes;
};

} // namespace clustd::daemon
