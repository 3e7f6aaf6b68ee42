#pragma once

#include "files/file_monitor.h"
#include "guard/guard_process.h"
#include "runner/config_reader.h"
#include "runner/control_socket.h"
#include "runner/daemon_process.h"
#include "runner/guard_port.h"
#include "runner/http_ports.h"
#include "runner/kept_config.h"
#include "runner/machine_list.h"
#include "runner/master_flag.h"
#include "runner/notify_host.h"
#include "runner/other_instances.h"
#include "runner/renewal.h"
#include "runner/renewed_files.h"
#include "runner/service_control.h"
#include "runner/service_manager.h"
#include "runner/services_host.h"
#include "runner/storage_host.h"
#include "signal_watcher.h"

#include <QObject>
#include <QTimer>

#include <deque>
#include <memory>

namespace clustd::daemon {

/// Runs the services and writes the state, under the guard, and has the daemon decide about them: a
/// process of its own, which reads the network and may die. Then another one goes on in its place,
/// as the same incarnation and within the same lease, and the services do not notice. Where that
/// cannot be, this process dies as the daemon did, and the guard does what it does then (G3).
///
/// Thread: main. Owner: runServices().
class Runner : public QObject
{
    Q_OBJECT
public:
    struct Setup
    {
        config::Config config;
        const KeptConfig *kept = nullptr; ///< Outlives the runner
        QString configTrouble; ///< Why an older configuration than the file's is in force
        bool advise = false;
        guard::GuardClient guard;
        guard::ChildStart start;
        char **argv = nullptr; ///< Of main()
        QByteArray program; ///< Renewal::installedProgram()
        std::optional<runner::StartGate::Setup> gate;
    };
    explicit Runner(Setup setup);

    /// Errors: System.
    [[nodiscard]] Result<void> start();

private:
    void followConfig();
    void tellFileDigests();
    [[nodiscard]] Result<void> openSocket();
    [[nodiscard]] Result<void> startDaemon(const QString &lastEnd);
    [[nodiscard]] DaemonProcess::Rights rights() const;
    void onSaid(const runner::FromDaemon &message);
    void answer(const runner::Here &) { } ///< Any word is enough, see watch().
    void answer(const runner::TellManager &order);
    void answer(const runner::ReadConfig &question) { m_reader.read(question); }
    void answer(const runner::AcceptConfig &order);
    void answer(const runner::ReadConfigFor &question);
    void answer(const runner::Admit &heard) { m_machines.admit(heard.line); }
    void updateMasterFlag();
    void onEnded(int status);
    [[nodiscard]] QString whyNotGoOn();
    void onUpgradeAsked();
    void exchangeDaemon();
    void keepPrevious(const QString &why);
    void beginAnew();
    void askToLeave();
    void onNotLeaving();
    void considerRenewal();
    [[nodiscard]] std::chrono::milliseconds watchInterval() const;
    void watch();
    void onGuardLost();

    Setup m_setup;
    SystemClock m_clock;
    Incarnation m_incarnation;
    SignalWatcher m_signals;
    runner::GuardPort m_guard;
    runner::ServiceControl m_services;
    Worker m_worker;
    ConfigReader m_reader;
    ServiceManager m_manager;
    runner::DaemonLine m_line;
    runner::StorageHost m_storage;
    runner::ServicesHost m_host;
    runner::NotifyHost m_notify;
    RenewedFiles m_files;
    OtherInstances m_others;
    files::FileMonitor m_listedFiles{[this] { tellFileDigests(); }};
    MachineList m_machines;
    /// For the state directory, which may hang without holding up a reload. Its jobs use
    /// m_machines.
    Worker m_stateWorker;
    int m_handouts = 0; ///< ReadConfigFor requests that are not answered yet
    std::optional<runner::ConfigRevision> m_revision;
    HttpPorts m_ports;
    ControlSocket m_socket;
    MasterFlag m_masterFlag;
    std::unique_ptr<DaemonProcess> m_daemon;

    std::deque<Instant> m_deaths; ///< Of the last minute
    Renewal m_renewal;
    QTimer m_exchange; ///< Until there is a quiet moment for it
    int m_exchangeTries = 0;
    bool m_isExchanged = false; ///< The present daemon was killed for another program
    bool m_isOnTrial = false; ///< Another program looks at the configuration
    bool m_isBeginningAnew = false; ///< It accepts it
    bool m_isAskedToEnd = false;
    bool m_isFirst = true; ///< Nothing was up yet under this guard

    QTimer m_leave; ///< For the daemon to end as it was asked to
    QTimer m_watch; ///< For the daemon's next word
    int m_silentTurns = 0; ///< Of m_watch, since the daemon was last heard
};

} // namespace clustd::daemon
