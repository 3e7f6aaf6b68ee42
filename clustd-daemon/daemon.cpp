#include "daemon.h"

#include "runner/daemon_process.h"
#include "runner/remote/remote_sender.h"
#include "runner/remote/remote_services.h"
#include "runner/remote/remote_store.h"
#include "runner/renewal.h"
#include "util/log_categories.h"
#include "version.h"

#include <QCoreApplication>
#include <QFile>

#include <cstdlib>
#include <span>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

Daemon::Daemon(Setup setup)
    : m_setup(std::move(setup))
    , m_runner(std::move(m_setup.runner))
    , m_config(m_runner, m_setup.config.file)
{
}

Result<void> Daemon::start()
{
    node::Node::Setup node;
    node.config = m_setup.config;
    const runner::Begin &begin = m_setup.begin;
    node.incarnation = begin.incarnation;
    node.deadIncarnations = begin.deadIncarnations;
    node.hasServiceManager = begin.hasManager;
    node.isUpgradePending = Renewal::isPending();
    const config::Cluster &cluster = m_setup.config.cluster;
    node.store = std::make_unique<runner::RemoteStore>(m_runner, begin, m_setup.config.stateDir,
        storage::StateOwner{cluster.name.toStdString(), cluster.id});
    node.journal = makeJournal();
    node.makeSender = [this] { return std::make_unique<runner::RemoteSender>(m_runner); };
    auto services = std::make_unique<runner::RemoteServices>(
        m_runner, begin.active, m_setup.config.timing.uncappedHeartbeat);
    connect(services.get(), &runner::RemoteServices::hung, this, [] {
        qCCritical(lcDaemon, "the runner process does not respond -> exiting");
        std::_Exit(static_cast<int>(ExitCode::Failed));
    });
    connect(services.get(), &runner::RemoteServices::leaveAsked, this, &Daemon::leave);
    connect(services.get(), &runner::RemoteServices::reloadAsked, this, &Daemon::onReload);
    node.reread = [this, &remote = *services](bool isDryRun, node::FreshConfig::Handler then) {
        m_config.read(isDryRun, remote, std::move(then));
    };
    node.services = std::move(services);
    node.localSocket = std::move(m_setup.localSocket);
    node.httpPorts = std::move(m_setup.httpPorts);
    node.advise = m_setup.advise;
    node.version = QStringLiteral(CLUSTD_VERSION);
    node.missedDeadline = begin.missedDeadline;
    node.missedDeadlineAt = begin.missedDeadlineAt;
    node.configTrouble = begin.configTrouble;
    if (!begin.memory.isEmpty()) {
        node.resumed = election::IncarnationMemory::decode(std::as_bytes(std::span(begin.memory)));
        if (!node.resumed)
            return fail(ErrorCode::System, {}, u"the previous daemon's state is corrupt"_s);
        node.lastEnd = begin.lastEnd;
    }
    node.remember = [this](const election::IncarnationMemory &memory) {
        const std::vector<std::byte> bytes = memory.encode();
        m_runner.say(runner::Remember{
            QByteArray(reinterpret_cast<const char *>(bytes.data()), qsizetype(bytes.size()))});
    };
    node.handout = [this](const config::Host &host, const QString &nonce,
                       RemoteConfig::HandoutHandler then) {
        m_config.readFor(host, nonce, std::move(then));
    };
    node.admit = [this](const QString &line) { m_runner.say(runner::Admit{line}); };
    m_node = std::make_unique<node::Node>(std::move(node), m_clock);

    connect(m_node.get(), &node::Node::left, this, [this] {
        giveUp(ExitCode::Done);
        QCoreApplication::exit(static_cast<int>(ExitCode::Done));
    });
    connect(m_node.get(), &node::Node::failed, this, [](const QString &why) {
        // What runs here is stopped, and the daemon starts anew, which reads what the disk really
        // holds.
        qCCritical(lcDaemon).noquote() << why << "-> exiting";
        std::_Exit(static_cast<int>(ExitCode::Failed));
    });
    connect(m_node.get(), &node::Node::worked, this, &Daemon::onWorked);
    connect(m_node.get(), &node::Node::statusLineChanged, this,
        [this](const QString &line) { tellManager(runner::TellManager::What::Status, line); });
    connect(&m_signals, &SignalWatcher::terminateAsked, this, &Daemon::leave);
    connect(&m_signals, &SignalWatcher::reloadAsked, this, &Daemon::onReload);
    connect(&m_runner, &runner::RunnerLine::heard, this, [this](const runner::FromRunner &news) {
        if (const auto *others = std::get_if<runner::Instances>(&news))
            m_node->setInstances(others->addresses, others->comesLast);
        if (const auto *known = std::get_if<runner::AdmissionsKnown>(&news))
            m_node->setAdmissions(known->lines, known->hasKey);
        if (const auto *revision = std::get_if<runner::ConfigRevision>(&news))
            m_node->setRevision(revision->fingerprint, revision->changedAt, revision->isApplied);
    });
    connect(&m_config, &RemoteConfig::filesRenewed, m_node.get(), &node::Node::takeRenewedFiles);
    connect(&m_runner, &runner::RunnerLine::lost, this, [] {
        // The guard stops everything that ran there, and this process can stop nothing.
        qCCritical(lcDaemon, "the runner process has exited -> exiting");
        std::_Exit(static_cast<int>(ExitCode::Failed));
    });

    if (auto started = m_node->start(); !started)
        return started;
    DaemonProcess::giveUpPorts();
    m_runner.say(runner::Up{});
    if (!begin.lastEnd.isEmpty())
        qCWarning(lcDaemon).noquote() << "the previous daemon ended:" << begin.lastEnd;
    tellManager(runner::TellManager::What::Ready);
    return {};
}

void Daemon::giveUp(ExitCode code)
{
    m_runner.say(runner::Leaving{static_cast<int>(code)});
}

void Daemon::leave()
{
    tellManager(runner::TellManager::What::Stopping);
    m_node->leave(u"asked to end"_s);
}

void Daemon::tellManager(runner::TellManager::What what, const QString &status)
{
    m_runner.say(runner::TellManager{what, status});
}

std::unique_ptr<storage::Journal> Daemon::makeJournal()
{
    const QString node = QString::fromStdString(m_setup.config.cluster.id.value());
    if (!m_setup.past.isOpen())
        return std::make_unique<storage::Journal>(node);
    QFile past;
    const bool isThere = past.open(m_setup.past.get(), QIODevice::ReadOnly) && past.seek(0);
    auto journal = std::make_unique<storage::Journal>(node,
        isThere ? past.readAll().split('\n') : QList<QByteArray>(),
        std::make_unique<runner::RemoteSink>(m_runner));
    connect(&m_runner, &runner::RunnerLine::heard, journal.get(),
        [journal = journal.get()](const runner::FromRunner &news) {
            if (const auto *failed = std::get_if<runner::JournalFailed>(&news))
                Q_EMIT journal->fileFailed(failed->why);
        });
    return journal;
}

void Daemon::onWorked()
{
    const Duration interval = m_setup.begin.watchdog;
    if (interval == Duration::zero())
        return;
    const Instant now = m_clock.now();
    if (now - m_lastWatchdog >= interval / 2) {
        m_lastWatchdog = now;
        tellManager(runner::TellManager::What::Watchdog);
    }
}

void Daemon::onReload()
{
    tellManager(runner::TellManager::What::Reloading);
    m_node->reload(false, [this](const Result<QStringList> &lines) {
        if (!lines) {
            qCWarning(lcDaemon).noquote()
                << u"reload refused, the configuration is unchanged: "_s + lines.error().text();
        } else if (lines->isEmpty()) {
            qCInfo(lcDaemon, "reload: nothing has changed");
        } else {
            for (const QString &line : *lines)
                qCInfo(lcDaemon).noquote() << "reload:" << line;
        }
        tellManager(runner::TellManager::What::Ready);
    });
}

} // namespace clustd::daemon
