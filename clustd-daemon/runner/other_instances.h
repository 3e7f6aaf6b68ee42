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

/// Tracks the other clustd instances on this machine (config::Instance). It asks each instance
/// named in `cluster.avoid`, through its control socket, whether it is master. The results are sent
/// to the daemon, which lacks the privileges to open those sockets and configuration files.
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

    /// Applies the configuration and looks for the other instances again. Call it at startup and
    /// after each reload.
    void follow(const config::Config &config);
    /// Sends the daemon what is known about the other instances. Call it when a new daemon has
    /// started.
    void tell();
    /// Decides whether this instance should avoid being master on this machine, and tells the
    /// daemon of any change. Call it when this instance becomes master or steps down.
    ///
    /// A follower avoids this machine if any of `antiAffinityInstances` is master here. A master
    /// considers only `instancesToYieldTo`, so that two masters do not both move away.
    void weigh();

private:
    /// Information about the other instances, read from their configuration files.
    struct InstanceScan
    {
        QString ownConfigFilePath; ///< This instance's configuration file.
        config::AntiAffinitySettings ownAntiAffinity;
        /// The modification time of the configuration directory when its files were last read.
        std::optional<QDateTime> configDirectoryModifiedAt = {};
        /// The instances that should not be master on the same machine as this instance. See
        /// config::AntiAffinity::avoidedInstances().
        QStringList antiAffinityInstances = {};
        /// If one of these instances is master on the same machine as this instance, this instance
        /// moves to another machine. See config::AntiAffinity::instancesToYieldTo().
        QStringList instancesToYieldTo = {};
        /// The network address (ws://host:port) that each other instance's daemon advertises.
        QMap<QString, QString> daemonUrisByInstanceName = {};
        /// The control socket of each instance in `antiAffinityInstances` that is running but not
        /// yet connected, by instance name.
        QMap<QString, QUrl> socketsToConnect = {};

        // The next three functions read files, so they run on the worker thread.
        void rescan(const QStringList &connected);
        void readAdvertisedUris();
        void readAntiAffinityRules();
        [[nodiscard]] QString configFileOfInstance(const QString &name) const;
    };

    void startInstanceScan();
    void queryWhetherInstanceIsMaster(const QString &name);

    runner::DaemonLine &m_daemonConnection;
    const runner::ServicesHost &m_servicesHost;
    Worker &m_worker;
    InstanceScan m_lastScan;
    /// Counts the reloads, so that a result that the worker computed before a reload can be
    /// discarded.
    quint64 m_reloadCount = 0;
    QTimer m_scanTimer;
    /// The connections to the instances in InstanceScan::antiAffinityInstances, by instance name.
    std::map<QString, std::unique_ptr<control::ControlClient>> m_clientsByInstance;
    /// The instances in InstanceScan::antiAffinityInstances that are now master on this machine.
    QSet<QString> m_instancesThatAreMasterHere;
    runner::Instances m_lastReportedInstances;
};

} // namespace clustd::daemon
