#include "demo/demo.h"

#include "util/clock.h"

#include <QDateTime>
#include <QEventLoop>

#include <algorithm>

#include <signal.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using control::ControlClient;
using control::NodeRow;

namespace {

constexpr int kMachines = DemoCluster::kMachines;
constexpr auto kRedrawEvery = 100ms;
constexpr auto kRequestWithin = 10s;
constexpr auto kSwitchoverWithin = 20s;

std::vector<QUrl> urisOf(const DemoCluster &cluster)
{
    std::vector<QUrl> uris;
    uris.reserve(kMachines);
    for (int i = 0; i < kMachines; ++i)
        uris.push_back(cluster.uri(i));
    return uris;
}

} // namespace

Demo::Demo(DemoCluster &cluster)
    : m_cluster(cluster)
    , m_watch({urisOf(cluster), [&cluster] { return cluster.credentials(); }})
    , m_probe(cluster.servicePort())
    , m_runs(cluster.stampFile())
    , m_monitor(cluster)
    , m_cuts(kMachines, Cut::Nothing)
{
    connect(&m_watch, &ClusterWatch::happened, this, &Demo::happened);
    connect(&m_monitor, &DemoMonitor::failed, this,
        [this](const QString &reason) { note(u"monitor failed"_s, reason); });
    connect(&m_look, &QTimer::timeout, this, &Demo::lookAround);
    m_look.start(kRedrawEvery);
    m_probe.start();
}

void Demo::note(const QString &what, const QString &text)
{
    control::EventEntry entry;
    entry.node = u"you"_s;
    entry.event = what;
    entry.time = QDateTime::currentDateTimeUtc().toString(Qt::ISODateWithMs);
    entry.bootUs = bootTime() / 1us;
    entry.detail[u"text"_s] = text;
    m_watch.note(entry);
}

void Demo::lookAround()
{
    m_runs.update();
    for (int i = 0; i < kMachines; ++i) {
        // A master renews its lease five times a second and is asked as often, and so is a machine
        // that waits for the cluster to settle. The others say what changes.
        const ClusterWatch::View view = m_watch.view(i);
        const NodeRow *self = view.self();
        if (self && view.isHeard
            && (self->state == u"active" || view.status->leaseMsLeft || !view.isSettled()))
            m_watch.refresh(i);
    }
    if (m_isMonitorRequested && m_watch.view(viewpoint()).isHeard) {
        m_isMonitorRequested = false;
        if (const Result<void> opened = m_monitor.open(viewpoint()); !opened)
            reportMonitorError(opened.error());
    }
}

void Demo::openMonitor()
{
    if (const Result<QString> program = DemoMonitor::findProgram(); !program)
        return reportMonitorError(program.error());
    note(u"monitor"_s, u"opening clustd-monitor"_s);
    m_isMonitorRequested = true;
}

void Demo::reportMonitorError(const Error &error)
{
    // One line of the timeline is too short for both the error and its remedy.
    note(u"monitor failed"_s, Error{error.code, error.where, error.what, {}}.text());
    if (!error.remedy.isEmpty())
        note(u"remedy"_s, error.remedy);
}

int Demo::viewpoint() const
{
    for (int i = kMachines - 1; i >= 0; --i) {
        if (m_cluster.isRunning(i) && !m_cluster.isHung(i)
            && m_cuts[std::size_t(i)] == Cut::Nothing)
            return i;
    }
    return kMachines - 1;
}

void Demo::start(int i)
{
    if (m_cluster.isRunning(i))
        return;
    note(u"start"_s, DemoCluster::id(i));
    if (const Result<void> started = m_cluster.start(i); !started) {
        note(u"failed"_s, started.error().text());
        return;
    }
    m_watch.open(i);
}

void Demo::killDaemon(int i)
{
    note(u"kill -9"_s, u"the daemon of %1; the service keeps running"_s.arg(DemoCluster::id(i)));
    if (const pid_t pid = m_cluster.daemonPid(i))
        ::kill(pid, SIGKILL);
}

void Demo::killRunner(int i)
{
    note(u"kill -9"_s,
        u"the runner of %1, which runs the service; its guard survives"_s.arg(DemoCluster::id(i)));
    m_cluster.signalRunner(i, SIGKILL);
}

void Demo::hang(int i)
{
    note(u"hang"_s,
        u"SIGSTOP to the runner of %1; its guard watches the lease"_s.arg(DemoCluster::id(i)));
    m_cluster.signalRunner(i, SIGSTOP);
}

void Demo::goOn(int i)
{
    note(u"continue"_s, u"SIGCONT to the runner of %1"_s.arg(DemoCluster::id(i)));
    m_cluster.signalRunner(i, SIGCONT);
}

void Demo::powerOff(int i)
{
    note(u"power off"_s,
        u"%1: guard, daemon and service are killed at once"_s.arg(DemoCluster::id(i)));
    m_cluster.cutPower(i);
    m_watch.close(i);
}

void Demo::stop(int i)
{
    note(u"stop"_s, u"SIGTERM to %1: clustd shuts down cleanly"_s.arg(DemoCluster::id(i)));
    m_cluster.signalGuard(i, SIGTERM);
}

void Demo::switchover(int to)
{
    const QString id = DemoCluster::id(to);
    note(u"switchover"_s, u"to %1"_s.arg(id));
    const QCborMap params{{u"to"_s, id}, {u"reason"_s, u"the demo"_s},
        {u"wait_ms"_s, qint64(kSwitchoverWithin / 1ms)}};
    m_watch.ask(to, u"switchover"_s, params, kSwitchoverWithin + 5s,
        [this, id](const ControlClient::Answer &answer) {
            if (!answer)
                note(u"refused"_s, u"switchover to %1: %2"_s.arg(id, answer.error().message));
        });
}

void Demo::toggleMaintenance(int i)
{
    const ClusterWatch::View view = m_watch.view(i);
    const NodeRow *self = view.self();
    const bool isOn = !(self && self->maintenance);
    const QString id = DemoCluster::id(i);
    note(u"maintenance"_s, id + (isOn ? u" on: it may not be master"_s : u" off"_s));
    m_watch.ask(i, u"maintenance"_s, {{u"on"_s, isOn}, {u"reason"_s, u"the demo"_s}},
        kRequestWithin, [this, id](const ControlClient::Answer &answer) {
            if (!answer)
                note(u"refused"_s, u"maintenance of %1: %2"_s.arg(id, answer.error().message));
        });
}

void Demo::togglePause()
{
    for (int i = 0; i < kMachines; ++i) {
        const ClusterWatch::View view = m_watch.view(i);
        if (!view.isHeard)
            continue;
        const bool isPaused = view.status->paused;
        note(isPaused ? u"resume"_s : u"pause"_s, u"request sent to %1"_s.arg(DemoCluster::id(i)));
        m_watch.ask(i, isPaused ? u"resume"_s : u"pause"_s, {}, kRequestWithin,
            [this](const ControlClient::Answer &answer) {
                if (!answer)
                    note(u"refused"_s, answer.error().message);
            });
        return;
    }
}

void Demo::cutCables(int i, Cut cut)
{
    const QString id = DemoCluster::id(i);
    switch (cut) {
    case Cut::Nothing:
        note(u"heal"_s, u"the network links of %1"_s.arg(id));
        break;
    case Cut::Outgoing:
        note(u"cut"_s, u"one way: %1 can receive, but cannot send"_s.arg(id));
        break;
    case Cut::Everything:
        note(u"cut"_s, u"%1 from the others"_s.arg(id));
        break;
    }
    m_cuts[std::size_t(i)] = cut;
    for (int a = 0; a < kMachines; ++a) {
        for (int b = 0; b < kMachines; ++b) {
            if (a != b)
                m_cluster.cables().setWhole(a, b,
                    m_cuts[std::size_t(a)] == Cut::Nothing
                        && m_cuts[std::size_t(b)] != Cut::Everything);
        }
    }
}

int Demo::settledMaster() const
{
    const ServiceProbe::Report clients = m_probe.report();
    const int master = clients.isAnswering ? DemoCluster::indexOf(clients.server) : -1;
    if (master < 0)
        return -1;
    for (int i = 0; i < kMachines; ++i) {
        const bool counts = i == master
            || (m_cluster.isRunning(i) && !m_cluster.isHung(i)
                && m_cuts[std::size_t(i)] == Cut::Nothing);
        if (!counts)
            continue;
        const ClusterWatch::View view = m_watch.view(i);
        if (!view.isHeard || !view.status->active || view.status->master != clients.server)
            return -1;
    }
    return master;
}

bool Demo::isEveryoneBack() const
{
    for (int i = 0; i < kMachines; ++i) {
        if (!m_watch.view(i).isSettled())
            return false;
    }
    return settledMaster() >= 0;
}

QString Demo::serviceUrl() const
{
    return u"http://127.0.0.1:%1/"_s.arg(m_cluster.servicePort());
}

QString Demo::statusPageUrl() const
{
    return m_cluster.statusPageUrl(viewpoint());
}

BoardModel Demo::model() const
{
    BoardModel model;
    model.serviceUrl = serviceUrl();
    model.statusPageUrl = statusPageUrl();
    model.lease = m_cluster.timing().lease;
    model.fence = m_cluster.timing().fence;
    model.failoverWithin = m_cluster.timing().failoverWithin;
    model.clients = m_probe.report();
    model.fault = judge(m_runs.all());
    const std::vector<ServiceRun> &runs = m_runs.all();
    for (std::size_t n = 1; n < runs.size(); ++n)
        model.gaps.push_back({runs[n - 1].machine, runs[n].machine, gapMsBefore(runs, n)});

    const SystemClock clock;
    for (int i = 0; i < kMachines; ++i) {
        const ClusterWatch::View view = m_watch.view(i);
        BoardModel::Machine machine;
        machine.id = DemoCluster::id(i);
        machine.isOn = m_cluster.isRunning(i);
        machine.isHung = m_cluster.isHung(i);
        machine.isHeard = view.isHeard;
        machine.status = view.status;
        if (view.status && view.status->leaseMsLeft) {
            const auto age = (clock.now() - view.at) / 1ms;
            const qint64 left = std::max<qint64>(0, *view.status->leaseMsLeft - age);
            if (machine.isOn && left > 0)
                model.holder = BoardModel::Holder{machine.id, std::chrono::milliseconds(left)};
        }
        for (int to = 0; to < kMachines; ++to)
            machine.isCut.push_back(i != to && !m_cluster.cables().isWhole(i, to));
        model.machines.push_back(std::move(machine));
    }
    const auto &timeline = m_watch.timeline();
    model.timeline.assign(timeline.begin(), timeline.end());
    return model;
}

bool Demo::waitFor(const std::function<bool()> &isTrue, std::chrono::milliseconds atMost)
{
    QEventLoop loop;
    QTimer poll;
    connect(&poll, &QTimer::timeout, &loop, [&] {
        m_runs.update();
        if (isTrue())
            loop.exit(1);
    });
    connect(this, &Demo::interrupted, &loop, [&loop] { loop.exit(0); });
    QTimer::singleShot(atMost, &loop, [&loop] { loop.exit(0); });
    poll.start(10ms);
    return !m_isInterrupted && loop.exec() == 1;
}

void Demo::interrupt()
{
    m_isInterrupted = true;
    Q_EMIT interrupted();
}

} // namespace clustd::daemon
