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
    if (!step(u"three machines start and elect"_s, -1, {}) || !everyoneBack(u"all may vote"_s))
        return false;
    if (!goesOn())
        return false;
    if (!step(
            u"kill -9 of the master's runner"_s, m_master, [this](int i) { m_demo.killRunner(i); })
        || !everyoneBack(u"its guard restarted it, it follows"_s))
        return false;
    if (!step(u"the master's runner hangs (SIGSTOP)"_s, m_master, [this](int i) { m_demo.hang(i); })
        || !everyoneBack(u"its guard has replaced it, it follows"_s))
        return false;
    const int cut = m_master;
    if (!step(u"the master is cut off from the others"_s, cut,
            [this](int i) { m_demo.cutCables(i, Demo::Cut::Everything); }))
        return false;
    m_demo.cutCables(cut, Demo::Cut::Nothing);
    if (!everyoneBack(u"the connection is restored, it follows"_s))
        return false;
    const int dead = m_master;
    if (!step(u"the master loses power"_s, dead, [this](int i) { m_demo.powerOff(i); }))
        return false;
    m_demo.start(dead);
    if (!everyoneBack(u"power is back, it follows"_s))
        return false;
    return step(u"planned switchover to %1"_s.arg(DemoCluster::id(dead)), m_master,
        [this, dead](int) { m_demo.switchover(dead); });
}

bool DemoStory::failed(const QString &what, const QString &why)
{
    m_tell(u"FAILED  %1: %2"_s.arg(what, m_demo.isInterrupted() ? u"interrupted"_s : why));
    return false;
}

bool DemoStory::step(const QString &what, int old, const std::function<void(int)> &act)
{
    const std::size_t runsBefore = m_demo.runs().size();
    if (act)
        act(old);
    int master = -1;
    const bool isDone = m_demo.waitFor(
        [&] {
            master = m_demo.settledMaster();
            return master >= 0 && master != old && m_demo.runs().size() > runsBefore;
        },
        kStepWithin);
    if (!isDone)
        return failed(what, u"no other master within %1 s"_s.arg(kStepWithin / 1s));
    m_master = master;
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
    const std::size_t runs = m_demo.runs().size();
    const std::uint64_t daemon = m_demo.daemonOf(m_master);
    m_demo.killDaemon(m_master);
    const bool isDone = m_demo.waitFor(
        [&] {
            const std::uint64_t now = m_demo.daemonOf(m_master);
            return now != 0 && now != daemon && m_demo.settledMaster() == m_master;
        },
        kStepWithin);
    if (!isDone || m_demo.runs().size() != runs)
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
