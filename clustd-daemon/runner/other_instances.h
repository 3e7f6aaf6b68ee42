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

/// The other clustd of this machine (config::Instance): which there are, and whether this machine
/// is master of one that `cluster.avoid` names, which their own sockets say. The daemon, which can
/// open neither, is told.
///
/// Thread: the runner's main thread; files are read on the worker. Owner: the runner. Errors: one
/// that does not answer is master of nothing.
class OtherInstances : public QObject
{
    Q_OBJECT
public:
    /// All outlive this object.
    /// @param host says whether this machine is master here
    OtherInstances(runner::DaemonLine &line, const runner::ServicesHost &host, Worker &worker);

    /// To be called at the start and after each reload.
    void follow(const config::Config &config);
    /// To a daemon that has just started.
    void tell();
    /// This machine may have become master here, or be it no longer.
    void weigh();

private:
    /// What the files of this machine say about its other instances.
    struct Survey
    {
        QString file; ///< Our own
        config::AvoidingFile own;
        std::optional<QDateTime> listedAt = {}; ///< The folder's time when its files were read
        QStringList avoided = {}; ///< config::AntiAffinity::apartFrom()
        QStringList takingPrecedence = {}; ///< config::AntiAffinity::givesWayTo()
        QMap<QString, QString> addresses = {}; ///< As runner::Instances has them
        QMap<QString, QUrl> sockets = {}; ///< Of avoided instances that run and are not connected

        // These block, and run on the worker.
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
    quint64 m_reloads = 0; ///< A survey from before the last reload is dropped
    QTimer m_surveyTimer;
    std::map<QString, std::unique_ptr<control::ControlClient>> m_clients; ///< Of avoided instances
    QSet<QString> m_masterOf; ///< Of avoided instances
    runner::Instances m_reported;
};

} // namespace clustd::daemon
