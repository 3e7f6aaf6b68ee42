#pragma once

#include "config/anti_affinity.h"
#include "config/config.h"
#include "control/control_client.h"
#include "runner/daemon_line.h"
#include "runner/services_host.h"
#include "runner/worker.h"

#include <QDateTime>
#include <QObject>
#include <QSet>
#include <QTimer>

#include <map>
#include <memory>

namespace clustd::daemon {

/// Tracks the other clustd instances on this machine (config::Instance), and asks those that
/// `cluster.avoid` names, through their control sockets, whether they are master. The results are
/// sent to the daemon, which can open neither the files nor the sockets.
///
/// Thread: the runner's main thread; files are read on the worker. Owner: the runner. Errors: an
/// instance that does not answer is assumed not to be master.
class OtherInstances : public QObject
{
    Q_OBJECT
public:
    /// All arguments outlive this object.
    /// @param host reports whether this instance is master
    OtherInstances(runner::DaemonLine &line, const runner::ServicesHost &host, Worker &worker);

    /// To be called at the start and after each reload.
    void follow(const config::Config &config);
    /// Sends the current state to the daemon. Call it when a new daemon has started.
    void tell();
    /// Recomputes whether this machine should be the last choice for master, and reports a change.
    /// Call it when this instance becomes master or steps down.
    void weigh();

private:
    /// Information about the other instances, read from their configuration files.
    struct Survey
    {
        QString file; ///< This instance's configuration file.
        config::AntiAffinitySettings own;
        /// The modification time of the configuration directory when its files were last read.
        std::optional<QDateTime> listedAt = {};
        QStringList avoided = {}; ///< See config::AntiAffinity::avoidedInstances().
        QStringList takingPrecedence = {}; ///< See config::AntiAffinity::givesWayTo().
        QMap<QString, QString> addresses = {}; ///< The URI of each other instance, by name.
        /// The control sockets of avoided instances that are running but not yet connected.
        QMap<QString, QUrl> sockets = {};

        // These functions block, and run on the worker.
        void update(const QStringList &connected);
        void listInstances();
        void readAvoidance();
        [[nodiscard]] QString fileOf(const QString &name) const;
    };

    void startSurvey();
    void queryInstance(const QString &name);

    runner::DaemonLine &m_line;
    const runner::ServicesHost &m_host;
    Worker &m_worker;
    Survey m_survey;
    quint64 m_reloads = 0; ///< Counts reloads, so that outdated surveys can be discarded.
    QTimer m_surveyTimer;
    /// The connections to avoided instances, by name.
    std::map<QString, std::unique_ptr<control::ControlClient>> m_clients;
    QSet<QString> m_masterOf; ///< The avoided instances that are master on this machine.
    runner::Instances m_reported;
};

} // namespace clustd::daemon
