// Does `init` tell a failed start from a slow one, and is it undone only without other members?

#include "provisioning/deferred_signals.h"
#include "provisioning/give_back.h"
#include "provisioning/service_takeover.h"
#include "unit/provisioning/scripted_host.h"

#include <QJsonArray>

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestServiceTakeover : public QObject
{
    Q_OBJECT

    std::unique_ptr<FakeSystemctl> m_systemctl;
    std::unique_ptr<ScriptedHost> m_host;

    void setDriverState(const QString &state, bool isHealthy) const
    {
        control::NodeRow node;
        node.id = u"a"_s;
        node.drivers.push_back({u"web"_s, u"systemd"_s, state, isHealthy, {}});
        m_host->daemon.cluster.nodes = {node};
    }

    /// Waits with expired timeouts. The service runs as soon as the wait reports a slow start.
    [[nodiscard]] Result<void> await() const
    {
        const auto finishStart = [this](const QString &) { m_host->daemon.cluster.active = true; };
        return awaitServiceStart(m_host->config(), m_host->daemon, finishStart, {0ms, 0ms});
    }

    [[nodiscard]] Result<void> undo(bool isLast) const
    {
        m_host->daemon.script[u"leave"_s] = [isLast](const QCborMap &) {
            return QCborMap{{u"last"_s, isLast}};
        };
        Unfinished record(m_host->file(), Unfinished::Kind::Init);
        return undoInit(
            m_host->config(), m_host->daemon, record, u"no luck"_s, [](const QString &) {});
    }

private Q_SLOTS:
    void init()
    {
        m_systemctl = std::make_unique<FakeSystemctl>();
        m_host = std::make_unique<ScriptedHost>(
            "drivers:\n  - {name: web, type: systemd, unit: web.service}\n");
        m_host->storeVoters({"a"});
        m_host->daemon.cluster.why = u"no machine has won an election"_s;
        const QJsonObject progress{{u"states"_s, captureServiceStates(m_host->config(), {})},
            {u"units"_s, QJsonArray{u"web.service"_s}}};
        QVERIFY(Unfinished(m_host->file(), Unfinished::Kind::Init).saveProgress(progress));
    }

    void cleanup() { m_systemctl.reset(); }

    void aSlowStartIsNoFailure()
    {
        setDriverState(u"starting"_s, true);
        QVERIFY(await());
    }

    void aSignalEndsTheWaitWithoutAFailure()
    {
        setDriverState(u"starting"_s, true);
        const DeferredSignals deferred;
        QCOMPARE(std::raise(SIGINT), 0);
        const Result<void> served = await();
        QVERIFY(!served && served.error().code == ErrorCode::Timeout);
    }

    void theReasonIsTheDriversAndNotTheElections()
    {
        setDriverState(u"stopped"_s, false);
        m_host->daemon.cluster.alarms = {
            {u"driver-down"_s, u"a"_s, u"web: exited -> the driver is restarted"_s, u"no disk"_s}};
        const Result<void> served = await();
        QVERIFY(!served);
        QCOMPARE(served.error().what, u"web: exited: no disk"_s);
    }

    void nothingIsUndoneBesideAnotherMember()
    {
        const QByteArray before = m_systemctl->calls();
        const Result<void> undone = undo(false);
        QVERIFY(!undone && undone.error().code == ErrorCode::Refused);
        QCOMPARE(m_host->daemon.orders, QStringList());
        QCOMPARE(m_systemctl->calls(), before);
        QVERIFY(Unfinished::allOf(m_host->file()).isEmpty());
    }

    void anUnfinishedUndoResumes()
    {
        m_systemctl->setFails(true);
        const Result<void> first = undo(true);
        QVERIFY(!first && first.error().code == ErrorCode::Timeout);
        QCOMPARE(reasonOfUnfinishedUndo(m_host->file()), u"no luck"_s);
        m_systemctl->setFails(false);
        QVERIFY(undo(true));
        QVERIFY(m_systemctl->calls().endsWith("enable web.service\nreset-failed web.service\n"
                                              "start web.service\nis-active web.service\n"));
        QVERIFY(!m_host->daemon.runs && !QFile::exists(m_host->file()));
        QVERIFY(Unfinished::allOf(m_host->file()).isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestServiceTakeover)
#include "tst_service_takeover.moc"
