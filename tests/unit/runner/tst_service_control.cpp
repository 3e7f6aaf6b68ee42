// M2: does nothing start before the guard holds its plan, and is that given up in time?

#include "config/config_loader.h"
#include "guard/guard_pipe.h"
#include "runner/service_control.h"
#include "unit/config/sample_config.h"

#include <QFile>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

#include <array>

#include <sys/socket.h>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The runner's services, with the test as their guard.
class Guarded
{
public:
    Guarded()
        : m_port(guard::GuardClient(pair()), Incarnation{1}, config().timing.fence)
        , services(config(), m_port, false, m_clock)
        , m_said(&services, &mastership::Services::said)
    {
    }
    ~Guarded() { ::close(m_guard); }

    void start(Duration lease)
    {
        services.carryOut(
            {election::ServiceCommand::Kind::Start, Term{3}, clusterNow() + lease, "elected"},
            {u"cm-1"_s, {}});
    }
    /// A plan has come.
    [[nodiscard]] bool isAsked() const
    {
        return QTest::qWaitFor([this] {
            std::vector<std::byte> packet(guard::kMaxMessageBytes);
            const ssize_t size = ::recv(m_guard, packet.data(), packet.size(), MSG_DONTWAIT);
            guard::FencePlan plan;
            const auto message = guard::decodeChildMessage(
                {packet.data(), std::size_t(std::max<ssize_t>(size, 0))}, plan);
            return message && std::holds_alternative<guard::PlanMessage>(*message);
        });
    }
    void confirm() const
    {
        std::vector<std::byte> packet(guard::kMaxMessageBytes);
        const std::size_t length = guard::encode(guard::PlanConfirmed{Term{3}}, std::span(packet));
        QCOMPARE(::send(m_guard, packet.data(), length, 0), ssize_t(length));
    }
    template <typename Report> [[nodiscard]] bool hears()
    {
        return QTest::qWaitFor([this] {
            return std::any_of(m_said.begin(), m_said.end(), [](const auto &one) {
                return drivers::newsOf<Report>(one[0].template value<drivers::News>()) != nullptr;
            });
        });
    }
    [[nodiscard]] bool isUp() const { return QFile::exists(m_folder.filePath(u"up"_s)); }

private:
    [[nodiscard]] config::Config config() const
    {
        const QByteArray up = m_folder.filePath(u"up"_s).toUtf8();
        return *config::parseConfig(config::kSample + "state_dir: " + m_folder.path().toUtf8()
                + "\ndrivers: [{name: a, type: exec, start: 'touch " + up + "', stop: 'rm -f " + up
                + "'}]\n",
            m_folder.filePath(u"c.yml"_s))
                    .config;
    }
    int pair()
    {
        std::array<int, 2> ends{-1, -1};
        if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
            qFatal("no socket pair");
        m_guard = ends[0];
        return ends[1];
    }

    QTemporaryDir m_folder;
    SystemClock m_clock;
    int m_guard = -1;
    runner::GuardPort m_port;

public:
    runner::ServiceControl services;

private:
    QSignalSpy m_said;
};

} // namespace

class TestServiceControl : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void startsOnceTheGuardHoldsThePlan()
    {
        Guarded f;
        f.start(60s);
        QVERIFY(f.isAsked());
        QVERIFY(!f.isUp());
        f.confirm();
        QVERIFY(f.hears<mastership::ServiceStarted>());
        QVERIFY(f.isUp());
    }

    void servesFromTheStartUntilTheNextCommand_data()
    {
        using Kind = election::ServiceCommand::Kind;
        QTest::addColumn<Kind>("kind");
        QTest::newRow("stop") << Kind::Stop;
        QTest::newRow("fence") << Kind::Fence;
        QTest::newRow("suspend") << Kind::Suspend;
    }
    void servesFromTheStartUntilTheNextCommand()
    {
        QFETCH(election::ServiceCommand::Kind, kind);
        Guarded f;
        f.start(60s);
        QVERIFY(f.isAsked());
        QVERIFY(f.services.servingUntil() < clusterNow());
        f.confirm();
        QVERIFY(f.hears<mastership::ServiceStarted>());
        QVERIFY(f.services.servingUntil() > clusterNow());
        QVERIFY(f.services.servingUntil() < clusterNow() + 60s);
        f.services.carryOut({kind, Term{3}, {}, "test"}, {});
        QVERIFY(f.services.servingUntil() < clusterNow());
    }

    void aGuardThatNeverAnswersIsNotAwaitedForEver()
    {
        Guarded f;
        f.start(700ms);
        QVERIFY(f.hears<mastership::PlanRefused>());
        QVERIFY(!f.isUp());
        // What it says later starts nothing.
        QVERIFY(f.isAsked());
        f.confirm();
        f.services.carryOut({election::ServiceCommand::Kind::Fence, Term{3}, {}, "no guard"}, {});
        QVERIFY(f.hears<mastership::ServiceEnded>());
        QVERIFY(!f.isUp());
    }

    void aStopOvertakesTheGuard()
    {
        Guarded f;
        f.start(60s);
        QVERIFY(f.isAsked());
        f.services.carryOut({election::ServiceCommand::Kind::Stop, Term{3}, {}, "switchover"}, {});
        f.confirm();
        QVERIFY(f.hears<mastership::ServiceEnded>());
        QVERIFY(!f.isUp());
    }

    void aStopOvertakesThePlan()
    {
        Guarded f;
        f.start(60s);
        f.services.carryOut({election::ServiceCommand::Kind::Stop, Term{3}, {}, "switchover"}, {});
        QVERIFY(f.hears<mastership::ServiceEnded>());
        QVERIFY(!f.isUp());
    }
};

QTEST_GUILESS_MAIN(TestServiceControl)
#include "tst_service_control.moc"
