// Can a tool repeat init, join, switchover and leave, tell "unchanged" from a conflict, and wait
// for the cluster?

#include "integration/daemon/empty_hosts.h"

#include <QFileInfo>

#include <future>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonUnattended : public QObject
{
    Q_OBJECT

    std::unique_ptr<EmptyHosts> m_hosts;

    /// "changed" or "unchanged" after a success, else the exit code and the error.
    [[nodiscard]] QString ifNeeded(int i, const QStringList &words) const
    {
        const CommandResult result
            = m_hosts->clustd(i, words + QStringList{u"--if-needed"_s, u"--json"_s});
        const QJsonObject reply = result.json();
        if (result.code != 0 || !reply[u"changed"_s].isBool())
            return u"%1: %2"_s.arg(result.code).arg(reply[u"error"_s].toString());
        return reply[u"changed"_s].toBool() ? u"changed"_s : u"unchanged"_s;
    }

    void verifyConflict(int i, const QStringList &words, const QString &difference) const
    {
        const QByteArray before = m_hosts->contents(i);
        const QString outcome = ifNeeded(i, words);
        QVERIFY2(outcome.startsWith(u"1: ") && outcome.contains(difference), qPrintable(outcome));
        QCOMPARE(m_hosts->contents(i), before);
    }

    [[nodiscard]] QStringList at(int i) const { return {u"--address"_s, m_hosts->member(i)}; }
    [[nodiscard]] QStringList initOf(int i) const { return QStringList{u"init"_s} + at(i); }

    [[nodiscard]] CommandResult await(int i, const QString &goal, const QString &time = u"15s"_s)
    {
        return m_hosts->clustd(i, {u"status"_s, u"--wait"_s, time, u"--for"_s, goal});
    }

    void join(int i)
    {
        QCOMPARE(ifNeeded(i, m_hosts->invite({u"--new"_s}).value(0) + at(i)), u"changed"_s);
        m_hosts->start(i);
    }

private Q_SLOTS:
    void init()
    {
        m_hosts = std::make_unique<EmptyHosts>(3);
        QCOMPARE(ifNeeded(0, initOf(0)), u"changed"_s);
    }

    void cleanup() { m_hosts.reset(); }

    void initTellsUnchangedFromAConflict()
    {
        const QByteArray before = m_hosts->contents(0);
        QCOMPARE(ifNeeded(0, initOf(0)), u"unchanged"_s);
        QCOMPARE(ifNeeded(0, initOf(0) << u"--force"_s), u"unchanged"_s);
        QVERIFY(m_hosts->clustd(0, initOf(0) << u"--if-needed"_s)
                    .out.startsWith("already as requested: "));
        QCOMPARE(m_hosts->clustd(0, initOf(0)).code, 1);
        verifyConflict(0, initOf(0) << u"--service"_s << u"nginx"_s, u"the unit nginx"_s);
        QCOMPARE(m_hosts->contents(0), before);
    }

    void joinNeedsNeitherTheInviterNorAValidToken()
    {
        m_hosts->start(0);
        const QList<QStringList> lines = m_hosts->invite();
        QCOMPARE(lines.size(), 2);
        QCOMPARE(ifNeeded(1, lines[0] + at(1)), u"changed"_s);
        m_hosts->stop(0);
        QCOMPARE(ifNeeded(1, lines[0] + at(1)), u"unchanged"_s);
        QCOMPARE(ifNeeded(1, lines[1]), u"unchanged"_s);
        QCOMPARE(m_hosts->clustd(1, lines[0] + QStringList{u"--json"_s}).json()[u"changed"_s],
            QJsonValue(false));
        QCOMPARE(m_hosts->clustd(1, lines[1]).code, 1);
        verifyConflict(1, lines[0] + QStringList{u"--witness"_s}, u"not a witness"_s);
        verifyConflict(1, lines[0] + at(2), u"named cm-2, not cm-3"_s);

        QStringList withEarlierKey = lines[1];
        withEarlierKey.last() = lines[1].last().section(u',', 0, 0) + u",AAAAAAAAAAAAAAAAAAAAAA"_s;
        QCOMPARE(ifNeeded(1, withEarlierKey), u"unchanged"_s);

        QCOMPARE(ifNeeded(2, initOf(2)), u"changed"_s);
        verifyConflict(2, lines[1], u"another cluster"_s);
    }

    void anUnfinishedJoinIsFinished()
    {
        m_hosts->start(0);
        const QStringList line = m_hosts->invite().value(0) + at(1);
        QCOMPARE(ifNeeded(1, line), u"changed"_s);
        QFile record(QFileInfo(m_hosts->file(1)).path() + u"/.config.yml.unfinished-join"_s);
        QVERIFY(record.open(QIODevice::WriteOnly));
        QVERIFY(record.setPermissions(QFile::ReadOwner | QFile::WriteOwner));
        record.write(R"({"written": true})");
        record.close();
        verifyConflict(1, initOf(1), u"unfinished"_s);
        QCOMPARE(ifNeeded(1, line), u"changed"_s);
        QVERIFY(!record.exists());
    }

    void statusWaitsForADaemonThatIsDown()
    {
        QCOMPARE(await(0, u"served"_s, u"200ms"_s).code, 7);
        auto waiting = std::async(std::launch::async, [this] { return await(0, u"served"_s); });
        m_hosts->start(0);
        QCOMPARE(waiting.get().code, 0);
        const CommandResult late = await(0, u"ok"_s, u"200ms"_s);
        QCOMPARE(late.code, 7);
        QVERIFY2(late.out.startsWith("DEGRADED"), late.out.constData());
        QCOMPARE(await(0, u"good"_s).code, 2);
    }

    void switchoverAndLeaveCanBeRepeated()
    {
        const QStringList leave{u"leave"_s};
        QCOMPARE(ifNeeded(2, leave), u"unchanged"_s);
        m_hosts->start(0);
        join(1);
        join(2);
        for (int i = 0; i < 3; ++i)
            QCOMPARE(await(i, u"ok"_s).code, 0);

        const QStringList move{u"switchover"_s, u"--to"_s, u"cm-2"_s};
        auto second = std::async(std::launch::async, [&] { return ifNeeded(1, move); });
        auto third = std::async(std::launch::async, [&] { return ifNeeded(2, move); });
        QStringList outcomes{ifNeeded(0, move), second.get(), third.get()};
        outcomes.sort();
        QCOMPARE(outcomes.join(u' '), u"changed unchanged unchanged"_s);
        QCOMPARE(ifNeeded(0, move), u"unchanged"_s);
        QCOMPARE(m_hosts->clustd(0, move).code, 1);
        verifyConflict(0, {u"switchover"_s, u"--to"_s, u"cm-9"_s}, u"cm-9"_s);
        QVERIFY(ifNeeded(0, {u"switchover"_s}).startsWith(u"2: "));

        QCOMPARE(ifNeeded(2, leave), u"changed"_s);
        QCOMPARE(ifNeeded(2, leave), u"unchanged"_s);
        QCOMPARE(m_hosts->clustd(2, leave).code, 3);
        QVERIFY(QFile::rename(m_hosts->file(2) + u".left"_s, m_hosts->file(2)));
        QCOMPARE(ifNeeded(2, leave), u"unchanged"_s);
        verifyConflict(2, initOf(2), u"has left"_s);
    }
};

QTEST_GUILESS_MAIN(TestDaemonUnattended)
#include "tst_daemon_unattended.moc"
