#include "demo/demo_story.h"

#include <QJsonObject>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr auto kStepWithin = 30s;

} // namespace

DemoStory::DemoStory(
    Demo &demo, std::function<void(const QString &)> tell, std::chrono::milliseconds pause)
    : m_demo(demo)
    , m_tell(std::move(tell))
    , m_pause(pause)
{
}

bool DemoStory::run()
{
    for (int i = 0; i < DemoCluster::kMachines; ++i)
        m_demo.start(i);
    if (!awaitNewRun(u"three machines start and elect"_s) || !everyoneBack(u"all may vote"_s))
        return false;
    if (!goesOn())
        return false;
    if (!step(u"kill -9 of the master's runner"_s, [this] { m_demo.killRunner(m_master); })
        || !everyoneBack(u"its guard restarted it, it follows"_s))
        return false;
    if (!step(u"the master's runner hangs (SIGSTOP)"_s, [this] { m_demo.hang(m_master); })
        || !everyoneBack(u"its guard has replaced it, it follows"_s))
        return false;
    const std::optional<int> cut = step(u"the master is cut off from the others"_s,
        [this] { m_demo.cutCables(m_master, Demo::Cut::Everything); });
    if (!cut)
        return false;
    m_demo.cutCables(*cut, Demo::Cut::Nothing);
    if (!everyoneBack(u"the connection is restored, it follows"_s))
        return false;
    const std::optional<int> dead
        = step(u"the master loses power"_s, [this] { m_demo.powerOff(m_master); });
    if (!dead)
        return false;
    m_demo.start(*dead);
    if (!everyoneBack(u"power is back, it follows"_s) || !findMaster(u"planned switchover"_s))
        return false;
    const int successor = *dead != m_master ? *dead : (m_master + 1) % DemoCluster::kMachines;
    m_demo.switchover(successor);
    return awaitNewRun(u"planned switchover to %1"_s.arg(DemoCluster::id(successor)));
}

bool DemoStory::failed(const QString &what, const QString &why)
{
    m_tell(u"FAILED  %1: %2"_s.arg(what, m_demo.isInterrupted() ? u"interrupted"_s : why));
    return false;
}

bool DemoStory::isServing() const
{
    return !m_demo.runs().empty()
        && m_demo.settledMaster() == DemoCluster::indexOf(m_demo.runs().back().machine);
}

void DemoStory::rememberMaster()
{
    m_master = DemoCluster::indexOf(m_demo.runs().back().machine);
    m_runCount = m_demo.runs().size();
}

bool DemoStory::findMaster(const QString &what)
{
    if (!m_demo.waitFor([this] { return m_demo.isEveryoneBack() && isServing(); }, kStepWithin))
        return failed(what, u"the cluster did not settle within %1 s"_s.arg(kStepWithin / 1s));
    if (const ServiceRun &run = m_demo.runs().back(); m_demo.runs().size() > m_runCount)
        m_tell(u"  meanwhile, %1 has taken over in term %2"_s.arg(run.machine).arg(run.term));
    rememberMaster();
    return true;
}

std::optional<int> DemoStory::step(const QString &what, const std::function<void()> &breakMaster)
{
    if (!findMaster(what))
        return std::nullopt;
    const int broken = m_master;
    breakMaster();
    return awaitNewRun(what) ? std::optional(broken) : std::nullopt;
}

bool DemoStory::awaitNewRun(const QString &what)
{
    const std::size_t runsBefore = m_runCount;
    if (!m_demo.waitFor(
            [&] { return m_demo.runs().size() > runsBefore && isServing(); }, kStepWithin))
        return failed(what, u"no new master within %1 s"_s.arg(kStepWithin / 1s));
    rememberMaster();
    const QString id = DemoCluster::id(m_master);
    const ServiceRun &run = m_demo.runs().back();
    QJsonObject row{{u"step"_s, what}, {u"master"_s, id}, {u"term"_s, qint64(run.term)}};
    QString gap;
    if (runsBefore > 0) {
        const double ms = gapMsBefore(m_demo.runs(), runsBefore);
        const std::optional<double> clientsMs = m_demo.clients().gapMs;
        row.insert(u"gap_ms"_s, ms);
        row.insert(u"clients_ms"_s, clientsMs ? QJsonValue(*clientsMs) : QJsonValue());
        gap = u", downtime %1 ms"_s.arg(ms, 0, 'f', 0);
    }
    m_steps.append(row);
    m_tell(u"%1  ->  %2 serves in term %3%4"_s.arg(what, -38).arg(id).arg(run.term).arg(gap));
    m_demo.waitFor([] { return false; }, m_pause);
    return !m_demo.isInterrupted() || failed(what, {});
}

bool DemoStory::goesOn()
{
    const QString what = u"kill -9 of the master's daemon"_s;
    if (!findMaster(what))
        return false;
    const std::uint64_t daemon = m_demo.daemonOf(m_master);
    m_demo.killDaemon(m_master);
    const bool isDone = m_demo.waitFor(
        [&] {
            const std::uint64_t now = m_demo.daemonOf(m_master);
            return now != 0 && now != daemon && isServing();
        },
        kStepWithin);
    // On a busy host, the lease can expire before the new daemon renews it.
    if (m_demo.runs().size() > m_runCount)
        return awaitNewRun(what);
    if (!isDone)
        return failed(what, u"the service did not keep running"_s);
    const QString id = DemoCluster::id(m_master);
    m_steps.append(QJsonObject{{u"step"_s, what}, {u"master"_s, id}});
    m_tell(u"%1  ->  %2 keeps serving, with a new daemon"_s.arg(what, -38).arg(id));
    m_demo.waitFor([] { return false; }, m_pause);
    return !m_demo.isInterrupted() || failed(what, {});
}

bool DemoStory::everyoneBack(const QString &what)
{
    if (!m_demo.waitFor([this] { return m_demo.isEveryoneBack(); }, kStepWithin))
        return failed(what, u"not within %1 s"_s.arg(kStepWithin / 1s));
    m_steps.append(QJsonObject{{u"step"_s, what}});
    m_tell(u"  "_s + what);
    m_demo.waitFor([] { return false; }, m_pause);
    return !m_demo.isInterrupted() || failed(what, {});
}

} // namespace clustd::daemon
