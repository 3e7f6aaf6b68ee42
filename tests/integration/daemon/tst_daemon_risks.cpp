// Is a risk without a stated choice refused at a new cluster's first start and by an apply that
// introduces it, but never in an existing cluster (R17)?

#include "integration/daemon/empty_hosts.h"

#include <QDir>
#include <QFileInfo>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonRisks : public QObject
{
    Q_OBJECT

    static constexpr const char *kChoice = ", accept_stale_replica: true";
    static constexpr const char *kRemedy = "add 'accept_stale_replica: true'";

    QTemporaryDir m_agents;
    std::unique_ptr<EmptyHosts> m_hosts;

    static QByteArray drivers(const char *choice = "")
    {
        return "drivers: [{name: disk, type: ocf, agent: 'ocf:test:drbd'" + QByteArray(choice)
            + "}]\n";
    }

    static void write(const QString &path, const QByteArray &text)
    {
        QVERIFY(QDir().mkpath(QFileInfo(path).path()));
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner));
        file.write(text);
    }

    void writeByHand(const QByteArray &rest, const QByteArray &election) const
    {
        QString machines;
        for (int i = 0; i < 2; ++i)
            machines += u"  - {id: %1, uri: 'ws://%2'}\n"_s.arg(
                m_hosts->id(i), m_hosts->member(i).section(u'=', 1));
        for (int i = 0; i < 2; ++i)
            write(m_hosts->file(i),
                "state_dir: state\ncluster:\n  secret: "
                "PhYl3mXo0n8Zr1tq7VwK2dBf9sCj5uGe4aHi6yLpNkM\n"
                "  election: "
                    + election + "\n  machines:\n" + machines.toUtf8() + rest);
    }

    [[nodiscard]] QDir stateOf(int i) const
    {
        return QFileInfo(m_hosts->file(i)).path() + u"/state"_s;
    }

    [[nodiscard]] bool isActive() const
    {
        return m_hosts->clustd(0, {u"status"_s, u"--json"_s}).json()[u"active"_s].toBool();
    }

    void restartBothAfter(const std::function<void()> &change)
    {
        m_hosts->stop(0);
        m_hosts->stop(1);
        change();
        m_hosts->start(0);
        m_hosts->start(1);
    }

private Q_SLOTS:
    void initTestCase()
    {
        write(m_agents.filePath(u"resource.d/test/drbd"_s),
            "#!/bin/sh\nup=$(dirname \"$0\")/up-$CLUSTD_NODE\ncase $1 in\n"
            "start) touch \"$up\";;\nstop) rm -f \"$up\";;\nmonitor) [ -e \"$up\" ] || exit 7;;\n"
            "meta-data) echo '<resource-agent name=\"drbd\"><parameters/></resource-agent>';;\n"
            "esac\n");
        qputenv("OCF_ROOT", QFile::encodeName(m_agents.path()));
    }

    void init() { m_hosts = std::make_unique<EmptyHosts>(2); }
    void cleanup() { m_hosts.reset(); }

    void onlyTheFirstStartAfterInitAndAnIntroducingApplyAreRefused()
    {
        QCOMPARE(m_hosts->clustd(0, {u"init"_s, u"--address"_s, m_hosts->member(0)}).code, 0);
        const QByteArray head = m_hosts->contents(0).replace("\ndrivers:", "\n#");
        const auto verify = [this](const QStringList &words, int code) {
            const CommandResult result = m_hosts->clustd(0, words);
            QVERIFY2(result.code == code && result.err.contains(kRemedy), result.err.constData());
        };
        write(m_hosts->file(0), head + drivers());
        verify({u"check"_s}, 0);
        verify({u"run"_s}, 3);

        const QString stated = m_hosts->file(0) + u".stated"_s;
        write(stated, head + drivers(kChoice));
        write(m_hosts->file(0), head + drivers(kChoice));
        m_hosts->start(0);
        QTRY_VERIFY_WITH_TIMEOUT(isActive(), kWait);
        write(m_hosts->file(0), head + drivers());
        verify({u"apply"_s}, 3);
        verify({u"check"_s, u"--against"_s, stated}, 3);

        QCOMPARE(m_hosts->clustd(0, {u"reload"_s}).code, 0);
        write(m_hosts->file(0), head + drivers(", retries: 1"));
        verify({u"apply"_s, u"--yes"_s}, 0);
        m_hosts->stop(0);
        m_hosts->start(0);
        QTRY_VERIFY_WITH_TIMEOUT(isActive(), kWait);
        const CommandResult joined = m_hosts->clustd(1,
            m_hosts->invite({u"--new"_s}).value(0)
                + QStringList{u"--address"_s, m_hosts->member(1)});
        QVERIFY2(joined.code == 0 && joined.err.contains(kRemedy), joined.err.constData());
    }

    void aHandWrittenClusterIsRefusedOnlyWhileItIsNew_data()
    {
        QTest::addColumn<QByteArray>("election");
        QTest::newRow("quorum") << QByteArray("quorum");
        QTest::newRow("naive") << QByteArray("naive");
    }

    void aHandWrittenClusterIsRefusedOnlyWhileItIsNew()
    {
        QFETCH(QByteArray, election);
        const auto isRefused = [this] {
            const QByteArray status = m_hosts->clustd(0, {u"status"_s, u"--json"_s}).out;
            return status.contains("first-start-refused") && status.contains(kRemedy);
        };
        restartBothAfter([&] { writeByHand(drivers(), election); });
        QTRY_VERIFY_WITH_TIMEOUT(isRefused(), kWait);
        QVERIFY(!isActive());

        writeByHand(drivers(kChoice), election);
        for (int i = 0; i < 2; ++i)
            QCOMPARE(m_hosts->clustd(i, {u"reload"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(isActive() && !isRefused(), kWait);

        writeByHand(drivers(), election);
        restartBothAfter([this] { QVERIFY(stateOf(0).removeRecursively()); });
        QTRY_VERIFY_WITH_TIMEOUT(isActive(), kWait);
        // This is the manual's recovery from lost quorum.
        restartBothAfter(
            [this] { QVERIFY(stateOf(0).remove(u"vote"_s) && stateOf(1).remove(u"vote"_s)); });
        QTRY_VERIFY_WITH_TIMEOUT(isActive(), kWait);
    }
};

QTEST_GUILESS_MAIN(TestDaemonRisks)
#include "tst_daemon_risks.moc"
