// Do several machines live in one process, each with its own state, as their docs say?

#include "config/config_loader.h"
#include "control/event_names.h"
#include "node/node.h"
#include "serving/control_backend.h"
#include "storage/journal.h"
#include "storage/vote_store.h"
#include "support/fake_services.h"
#include "support/free_ports.h"
#include "support/patience.h"

#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kWait = 60000 * test::kPatience;

/// Three machines that know each other, without guards and without drivers.
class Nodes
{
public:
    /// @param election `naive` has two machines, and `quorum` three
    explicit Nodes(const QString &election = u"quorum"_s)
        : m_election(election)
    {
    }

    /// Null with a message where it does not start.
    node::Node *start(int i, const QString &version = u"test"_s)
    {
        config::Loaded loaded = config::parseConfig(yaml(i), m_folder.filePath(u"config.yml"_s));
        if (!loaded.config) {
            qWarning("%s", qPrintable(loaded.faultText()));
            return nullptr;
        }
        node::Node::Setup setup;
        setup.config = std::move(*loaded.config);
        setup.incarnation = Incarnation{++m_incarnations};
        setup.version = version;
        const config::Config &config = setup.config;
        auto store = std::make_unique<storage::VoteStore>(config.stateDir,
            storage::StateOwner{config.cluster.name.toStdString(), config.cluster.id});
        if (const auto opened = store->open(); !opened) {
            qWarning("%s", qPrintable(opened.error().text()));
            return nullptr;
        }
        setup.store = std::move(store);
        setup.journal = std::make_unique<storage::Journal>(
            QString::fromStdString(config.cluster.id.value()), config.log.journal);
        setup.services = std::make_unique<test::PromptServices>();
        auto node = std::make_unique<node::Node>(std::move(setup), m_clock);
        if (const auto started = node->start(); !started) {
            qWarning("%s", qPrintable(started.error().text()));
            return nullptr;
        }
        m_nodes[std::size_t(i)] = std::move(node);
        return m_nodes[std::size_t(i)].get();
    }
    void destroy(int i) { m_nodes[std::size_t(i)].reset(); }

    /// Whom all living ones call master, once it serves; empty while they disagree.
    [[nodiscard]] QString master() const
    {
        QString master;
        for (const auto &node : m_nodes) {
            if (!node)
                continue;
            const control::ClusterStatus status = node->requests().status();
            if (!status.master || !status.active || (!master.isEmpty() && master != *status.master))
                return {};
            master = *status.master;
        }
        return master;
    }

    /// Waits until all agree on a master other than machine @p previous. Returns its index, or -1.
    /// Any eligible machine may win, because a machine that misses its turn is passed over (C1).
    [[nodiscard]] int waitForMaster(int previous = -1) const
    {
        int found = -1;
        const auto isElected = [&] {
            found = master().mid(3).toInt() - 1;
            return found >= 0 && found != previous;
        };
        return QTest::qWaitFor(isElected, kWait) ? found : -1;
    }

    /// Starts all three machines. Returns the index of their first master, or -1.
    [[nodiscard]] int startAll() { return start(0) && start(1) && start(2) ? waitForMaster() : -1; }
    [[nodiscard]] node::Node &at(int i) const { return *m_nodes.at(std::size_t(i)); }

private:
    [[nodiscard]] QByteArray yaml(int i) const
    {
        QString text
            = u"server: {bind_address: 127.0.0.1, remote_address: 'ws://127.0.0.1:%1'}\n"
              "state_dir: state-%2\n"
              "cluster:\n  id: cm-%2\n  failover_within: %3s\n  election: %4\n"
              "  secret: 'qjt9OvVJOs8np40D9pHXDvzGxUsq56e3PgxJW3Ks5fieb7lxyrI6lsn5NC0XRgvl'\n  machines:\n"_s
                  .arg(m_ports[i])
                  .arg(i + 1)
                  // All three share this thread, and a busy host must not move the role.
                  .arg(6 * test::kPatience)
                  .arg(m_election);
        for (int other = 0; other < (m_election == u"naive" ? 2 : 3); ++other) {
            if (other != i)
                text += u"    - {uri: 'ws://127.0.0.1:%1', id: cm-%2}\n"_s.arg(m_ports[other])
                            .arg(other + 1);
        }
        return text.toUtf8();
    }

    QString m_election;
    SystemClock m_clock;
    QTemporaryDir m_folder;
    QList<quint16> m_ports = test::freePorts(3);
    std::uint64_t m_incarnations = 0;
    std::array<std::unique_ptr<node::Node>, 3> m_nodes;
};

/// How @p node saw its master go, the last time.
EventKind lossSeenBy(node::Node &node)
{
    EventKind seen = EventKind::Other;
    for (const control::EventEntry &entry : node.requests().journal().entries()) {
        if (entry.event == u"master-lost" && entry.node == node.requests().status().self)
            seen = control::kindOf(entry);
    }
    return seen;
}

} // namespace

class TestNodes : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void threeInOneProcessElectAndReplaceTheirMaster()
    {
        Nodes nodes;
        const int master = nodes.startAll();
        QVERIFY(master >= 0);
        // Without a word, as by a crash: its lease has to run out.
        nodes.destroy(master);
        const int next = nodes.waitForMaster(master);
        QVERIFY(next >= 0);
        QCOMPARE(lossSeenBy(nodes.at(next)), EventKind::MasterLost);
        QVERIFY(nodes.start(master) != nullptr);
        QCOMPARE(nodes.waitForMaster(), next);
    }

    void aTooOldMachineRaisesAnAlarm_data()
    {
        QTest::addColumn<QString>("election");
        QTest::addColumn<QString>("link");
        QTest::newRow("a quorum refuses it") << u"quorum"_s << u"refused"_s;
        QTest::newRow("a naive pair stays connected") << u"naive"_s << u"up"_s;
    }
    void aTooOldMachineRaisesAnAlarm()
    {
        QFETCH(QString, election);
        Nodes nodes(election);
        QVERIFY(nodes.start(0) != nullptr && nodes.start(1, u"0.9.0"_s) != nullptr);
        const auto status = [&nodes] { return nodes.at(0).requests().status(); };
        const auto isRaised = [&status] {
            return std::ranges::any_of(status().alarms, [](const control::AlarmRow &alarm) {
                return alarm.code == u"version" && alarm.node == u"cm-2"
                    && alarm.text.contains(u"upgraded to 0.10.0");
            });
        };
        QVERIFY(QTest::qWaitFor(isRaised, kWait));
        QTEST(status().find(u"cm-2"_s)->link, "link");
    }

    void aFollowerThatWasStartedAgainKnowsSinceWhenTheMasterIs()
    {
        Nodes nodes;
        const int master = nodes.startAll();
        QVERIFY(master >= 0);
        node::Node *first = &nodes.at(master);
        const int last = (master + 2) % 3;
        const auto since = [](const node::Node &node) {
            return QDateTime::fromString(node.requests().status().since, Qt::ISODateWithMs);
        };
        const QDateTime began = since(*first);
        // Long enough for a restart to be told from the beginning.
        QTRY_VERIFY_WITH_TIMEOUT(began.msecsTo(QDateTime::currentDateTimeUtc()) >= 300, kWait);
        nodes.destroy(last);
        const node::Node *third = nodes.start(last);
        QVERIFY(third != nullptr);
        QCOMPARE(nodes.waitForMaster(), master);
        QTRY_VERIFY_WITH_TIMEOUT(std::abs(since(*third).msecsTo(began)) < 100, kWait);
    }

    void oneThatLeavesHandsOver()
    {
        Nodes nodes;
        const int master = nodes.startAll();
        QVERIFY(master >= 0);
        node::Node *first = &nodes.at(master);
        QSignalSpy left(first, &node::Node::left);
        first->leave(u"the test says so"_s);
        QTRY_COMPARE_WITH_TIMEOUT(left.size(), 1, kWait);
        nodes.destroy(master);
        const int next = nodes.waitForMaster(master);
        QVERIFY(next >= 0);
        QCOMPARE(lossSeenBy(nodes.at(next)), EventKind::MasterReleased);
    }

    void whatCannotServeIsNoReserve()
    {
        Nodes nodes;
        const int master = nodes.startAll();
        QVERIFY(master >= 0);
        node::Node *first = &nodes.at(master);
        const int last = (master + 2) % 3;
        QTRY_COMPARE_WITH_TIMEOUT(first->requests().status().canLose, 1, kWait);
        const auto rest = [](node::Node &node) {
            node.requests().maintenance({true, {}, {}, {}, u"admin/test"_s}, [](const auto &) {});
        };
        rest(nodes.at((master + 1) % 3));
        QTRY_COMPARE_WITH_TIMEOUT(first->requests().status().canLose, 1, kWait);
        nodes.destroy(last);
        nodes.start(last)->requests().maintenance(
            {true, {}, {}, {}, u"admin/test"_s}, [](const auto &) {});
        // All three vote, and nobody could take over.
        QTRY_COMPARE_WITH_TIMEOUT(first->requests().status().quorum.reachable, 3, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(first->requests().status().canLose, 0, kWait);
    }

    /// It votes for nobody yet: were the master lost now, nobody would be elected.
    void whatHasJustStartedIsNoReserve()
    {
        Nodes nodes;
        const int master = nodes.startAll();
        QVERIFY(master >= 0);
        node::Node *first = &nodes.at(master);
        const int last = (master + 2) % 3;
        QTRY_COMPARE_WITH_TIMEOUT(first->requests().status().canLose, 1, kWait);
        nodes.destroy(last);
        QVERIFY(nodes.start(last));
        QStringList wrong;
        const auto isSettled = [&] {
            const control::ClusterStatus status = first->requests().status();
            const QString state = status.nodes.at(std::size_t(last)).state;
            if (state == u"starting" && status.canLose > 0)
                wrong += state;
            return state == u"follower" && status.canLose == 1;
        };
        QVERIFY(QTest::qWaitFor(isSettled, kWait));
        QCOMPARE(wrong, QStringList());
    }
};

QTEST_GUILESS_MAIN(TestNodes)
#include "tst_nodes.moc"
