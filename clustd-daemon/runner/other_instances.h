#pragma once

#include "config/anti_affinity.h"
#include "control/control_client.h"
#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"

#include <QDateTime>
#include <QObject>
#include <QSet>
#include <QTimer>

#include <map>
#include <memory>

namespace clustd::daemon {

/// The other clustd of this machine (config::Instance): which there are, and whether this machine
/// is master of one that `cluster.avoid` names, which their own sockets say. The daemon, which can
/// open neither, is told.
///
/// Thread: the runner's main thread. Owner: the runner. Errors: one that does not answer is master
/// of nothing.
class OtherInstances : public QObject
{
    Q_OBJECT
public:
    /// All outlive this object.
    /// @param host says whether this machine is master here
    OtherInstances(
        const KeptConfig &kept, runner::DaemonLine &line, const runner::ServicesHost &host);

    /// The configuration was read again.
    void follow();
    /// To a daemon that has just started.
    void tell();
    /// This machine may have become master here, or be it no longer.
    void weigh();

private:
    void look();
    void list();
    void ask(const QString &name);
    void readAvoidance();
    [[nodiscard]] QString fileOf(const QString &name) const;

    const KeptConfig &m_kept;
    runner::DaemonLine &m_line;
    const runner::ServicesHost &m_host;
    QString m_file; ///< Our own
    config::AvoidingFile m_own;
    QStringList m_avoided; ///< config::AntiAffinity::apartFrom()
    QStringList m_stronger; ///< config::AntiAffinity::givesWayTo()
    QTimer m_look;
    QDateTime m_listedAt; ///< The folder's time when its files were read
    std::map<QString, std::unique_ptr<control::ControlClient>> m_clients; ///< Of m_avoided
    QSet<QString> m_masterOf; ///< Of m_avoided
    QMap<QString, QString> m_addresses; ///< As runner::Instances has them
    runner::Instances m_told;
};

} // namespace clustd::daemon
