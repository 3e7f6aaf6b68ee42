// Does a cluster begin with one machine, grow to three and shrink again, and does a changed file
// reach all of them or none?

#include "integration/daemon/empty_hosts.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonGrowing : public QObject
{
    Q_OBJECT

    std::unique_ptr<EmptyHosts> m_hosts;

    [[nodiscard]] QJsonObject status(int i) const
    {
        return m_hosts->clustd(i, {u"status"_s, u"--json"_s}).json();
    }

    [[nodiscard]] int voters(int i) const
    {
        return status(i)[u"quorum"_s].toObject()[u"voters"_s].toInt();
    }

    [[nodiscard]] bool says(int i, const QByteArray &text) const
    {
        return m_hosts->clustd(i, {u"status"_s}).out.contains(text);
    }

    void write(const QString &path, const QByteArray &bytes) const
    {
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner));
        QCOMPARE(file.write(bytes), bytes.size());
    }

    void join(int i, const QStringList &more = {}) const
    {
        const QStringList line = m_hosts->invite({u"--new"_s}).value(0);
        const CommandResult joined
            = m_hosts->clustd(i, line + QStringList{u"--address"_s, m_hosts->member(i)} + more);
        QVERIFY2(joined.code == 0, joined.err.constData());
        m_hosts->start(i);
    }

    void growToThree(const QStringList &ofThird = {}) const
    {
        join(1);
        join(2, ofThird);
        for (int i = 0; i < 3; ++i)
            QTRY_COMPARE_WITH_TIMEOUT(status(i)[u"can_lose"_s].toInt(), 1, kWait);
    }

    [[nodiscard]] QDir stateDirectory(int i) const
    {
        return QFileInfo(m_hosts->file(i)).dir().filePath(u"state-"_s + m_hosts->id(i));
    }

    [[nodiscard]] CommandResult applyOnFirst() const
    {
        return m_hosts->clustd(0, {u"apply"_s, u"--ssh"_s, m_hosts->ssh()});
    }

    [[nodiscard]] bool runnerHasApplied(int i, const QByteArray &id) const
    {
        QFile admissions(stateDirectory(i).filePath(u"admissions"_s));
        return admissions.open(QIODevice::ReadOnly) && admissions.readAll().contains(id + ' ');
    }

    void removeFromFirstFile(int i) const
    {
        const QRegularExpression entry(u".*id: '%1'.*\n"_s.arg(m_hosts->id(i)));
        write(m_hosts->file(0), QString::fromUtf8(m_hosts->contents(0)).remove(entry).toUtf8());
    }

private Q_SLOTS:
    void init()
    {
        m_hosts = std::make_unique<EmptyHosts>(3);
        const CommandResult made
            = m_hosts->clustd(0, {u"init"_s, u"--address"_s, m_hosts->member(0)});
        QVERIFY2(made.code == 0, made.err.constData());
        m_hosts->start(0);
        QTRY_VERIFY_WITH_TIMEOUT(status(0)[u"active"_s].toBool(), kWait);
    }

    void cleanup() { m_hosts.reset(); }

    void theSecondVotesOnlyWithAThird()
    {
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "single-voter"), kWait);
        QCOMPARE(m_hosts->clustd(0, {u"status"_s, u"--exit-code"_s}).code, 8);
        join(1);
        QTRY_COMPARE_WITH_TIMEOUT(status(1)[u"master"_s].toString(), u"cm-1"_s, kWait);
        QCOMPARE(m_hosts->contents(0), m_hosts->contents(1));
        QTRY_COMPARE_WITH_TIMEOUT(m_hosts->clustd(0, {u"check"_s, u"--peers"_s}).code, 0, kWait);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, " standby "), kWait);
        // The second can serve, and its end stops nothing.
        QTRY_COMPARE_WITH_TIMEOUT(
            m_hosts->clustd(0, {u"switchover"_s, u"--dry-run"_s}).code, 0, kWait);
        QCOMPARE(m_hosts->clustd(0, {u"switchover"_s}).code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"master"_s].toString(), u"cm-2"_s, kWait);
        QCOMPARE(voters(0), 1);
        m_hosts->stop(1);
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"master"_s].toString(), u"cm-1"_s, kWait);

        // The second hears of the third when it is back.
        join(2, {u"--witness"_s});
        QTRY_COMPARE_WITH_TIMEOUT(status(2)[u"master"_s].toString(), u"cm-1"_s, kWait);
        QCOMPARE(voters(0), 1);
        m_hosts->start(1);
        QTRY_COMPARE_WITH_TIMEOUT(voters(1), 3, kWait);
        QCOMPARE(m_hosts->contents(1), m_hosts->contents(0));
        QVERIFY(m_hosts->contents(1).contains("id: 'cm-3', role: witness"));
        QTRY_COMPARE_WITH_TIMEOUT(
            m_hosts->clustd(0, {u"status"_s, u"--exit-code"_s}).code, 0, kWait);
    }

    void aLineMayBeTypedAgainByItsMachine()
    {
        const QStringList line = m_hosts->invite().value(0);
        const QStringList own{u"--address"_s, m_hosts->member(1)};
        const CommandResult taken = m_hosts->clustd(1,
            line + QStringList{u"--address"_s, m_hosts->member(0).replace(u"cm-1"_s, u"cm-2"_s)});
        QVERIFY2(taken.err.contains("is the address of cm-1"), taken.err.constData());
        QVERIFY(m_hosts->contents(1).isEmpty());
        QCOMPARE(m_hosts->clustd(2, line).code, 5);
        QCOMPARE(m_hosts->clustd(1, line + own).code, 0);
        QCOMPARE(m_hosts->clustd(1, line + own).code, 0);
    }

    /// As a daemon that was broken into could.
    void theSecretAloneAddsNoMachine()
    {
        QStringList line = m_hosts->invite().value(0);
        line.last() = line.last().section(u',', 0, 0) + u",AAAAAAAAAAAAAAAAAAAAAA"_s;
        const CommandResult refused
            = m_hosts->clustd(1, line + QStringList{u"--address"_s, m_hosts->member(1)});
        QVERIFY2(
            refused.err.contains("could not be verified with this token"), refused.err.constData());
        QVERIFY(m_hosts->contents(1).isEmpty());
    }

    void aFileOfAToolIsLeftAlone()
    {
        const QByteArray before = m_hosts->contents(0);
        QVERIFY(QFile::setPermissions(m_hosts->file(0), QFile::ReadOwner));
        join(1);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "id: 'cm-2'}"), kWait);
        QCOMPARE(m_hosts->contents(0), before);
        QVERIFY(QFile::remove(m_hosts->file(0)));
        write(m_hosts->file(0), m_hosts->contents(1));
        QCOMPARE(m_hosts->clustd(0, {u"reload"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(!says(0, "admission-waits"), kWait);

        // Who was taken out by hand does not come back by its old word.
        write(m_hosts->file(0), before);
        m_hosts->stop(0);
        m_hosts->start(0);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "unknown-machine"), kWait);
        QCOMPARE(m_hosts->contents(0), before);
    }

    void applyReplacesTheJoinKey()
    {
        growToThree({u"--witness"_s});
        const auto keyOf = [this](int i) {
            const CommandResult invited = m_hosts->clustd(i, {u"invite"_s, u"--new"_s});
            return QString::fromUtf8(invited.out).section(u',', -1).trimmed();
        };
        const QString before = keyOf(0);
        QCOMPARE(
            m_hosts->clustd(0, {u"apply"_s, u"--ssh"_s, m_hosts->ssh(), u"--new-join-key"_s}).code,
            0);
        const QString after = keyOf(0);
        QVERIFY(!after.isEmpty() && after != before);
        QCOMPARE(keyOf(1), after);
    }

    void aFileReachesAllOrNone()
    {
        growToThree({u"--witness"_s});
        const QByteArray before = m_hosts->contents(0);
        const QString fresh = m_hosts->file(0) + u".next"_s;
        const QStringList apply{u"apply"_s, u"--ssh"_s, m_hosts->ssh(), fresh};
        write(fresh,
            before
                + "drivers:\n  - {name: job, type: exec, run: [./job]}\nhttp: {token_file: "
                  "token}\n");
        for (const int i : {0, 1}) {
            const QDir folder = QFileInfo(m_hosts->file(i)).dir();
            write(folder.filePath(u"token"_s), "0123456789abcdefghij");
            write(folder.filePath(u"job"_s), "#!/bin/sh\necho ran >>runs\n");
            QVERIFY(QFile::setPermissions(
                folder.filePath(u"job"_s), QFile::ReadOwner | QFile::ExeOwner));
        }
        const CommandResult refused = m_hosts->clustd(0, apply);
        QVERIFY2(refused.code == 1 && refused.err.contains("cm-3: "), refused.err.constData());
        for (int i = 0; i < 3; ++i)
            QVERIFY(!m_hosts->contents(i).contains("job"));

        write(QFileInfo(m_hosts->file(2)).dir().filePath(u"token"_s), "0123456789abcdefghij");
        const CommandResult done = m_hosts->clustd(0, apply);
        QVERIFY2(
            done.code == 0 && done.out.contains("drivers.job"), (done.out + done.err).constData());
        for (int i = 0; i < 3; ++i)
            QVERIFY(m_hosts->contents(i).contains("job"));
        QCOMPARE(m_hosts->contents(0, u".old"_s), before);

        // The job has done its work, and is no service that has failed.
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "use a timer"), kWait);
        QCOMPARE(status(0)[u"master"_s].toString(), u"cm-1"_s);
        QFile runs(QFileInfo(m_hosts->file(0)).dir().filePath(u"runs"_s));
        QVERIFY(runs.open(QIODevice::ReadOnly));
        QCOMPARE(runs.readAll(), "ran\n");
    }

    void aMachineThatIsDownIsNamedAndNothingChanges()
    {
        growToThree();
        m_hosts->stop(2);
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"can_lose"_s].toInt(), 0, kWait);
        const CommandResult refused
            = m_hosts->clustd(0, {u"leave"_s, u"--all"_s, u"--ssh"_s, m_hosts->ssh()});
        QVERIFY2(refused.code == 1 && refused.err.contains("cm-3 cannot be reached"),
            refused.err.constData());
        QCOMPARE(voters(1), 3);
    }

    void allLeaveBesideAFileOfATool()
    {
        growToThree({u"--witness"_s});
        QVERIFY(QFile::setPermissions(m_hosts->file(0), QFile::ReadOwner));
        const CommandResult left
            = m_hosts->clustd(0, {u"leave"_s, u"--all"_s, u"--ssh"_s, m_hosts->ssh(), u"--json"_s});
        QVERIFY2(left.code == 0 && left.json()[u"last"_s].toBool(), left.err.constData());
        QVERIFY2(
            left.err.contains("cm-3: the configuration of cm-1 still lists"), left.err.constData());
    }

    void aMachineRejoinsBeforeAToolHasRemovedIt()
    {
        growToThree();
        for (const int i : {0, 1})
            QVERIFY(QFile::setPermissions(m_hosts->file(i), QFile::ReadOwner));
        const CommandResult left = m_hosts->clustd(2, {u"leave"_s});
        QVERIFY2(left.code == 0, left.err.constData());
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "admission-waits"), kWait);
        const CommandResult joined = m_hosts->clustd(2,
            m_hosts->invite({u"--new"_s, u"cm-3"_s}).value(0)
                + QStringList{u"--address"_s, m_hosts->member(2)});
        QVERIFY2(joined.code == 0, joined.err.constData());
        m_hosts->start(2);
        QTRY_VERIFY_WITH_TIMEOUT(!says(0, "admission-waits"), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(voters(0), 3, kWait);
    }

    void aNameMovesToAnotherAddressOnlyByInvitation()
    {
        join(1);
        QTRY_VERIFY_WITH_TIMEOUT(m_hosts->contents(0).contains("cm-2"), kWait);
        m_hosts->stop(1);
        QTRY_VERIFY_WITH_TIMEOUT(says(0, "unreachable"), kWait);
        const QStringList moved{u"--address"_s, m_hosts->member(2).replace(u"cm-3"_s, u"cm-2"_s)};
        const auto joinAsSecond = [&](const QStringList &whom) {
            return m_hosts->clustdAs(u"cm-2"_s, 2, m_hosts->invite(whom).value(0) + moved);
        };
        QCOMPARE(joinAsSecond({u"--new"_s}).code, 1);
        const CommandResult joined = joinAsSecond({u"--new"_s, u"cm-2"_s});
        QVERIFY2(joined.code == 0, joined.err.constData());
    }

    void aMachineThatHasJustStartedCanLeave()
    {
        join(1);
        QTRY_VERIFY_WITH_TIMEOUT(
            m_hosts->clustd(1, {u"status"_s, u"--json"_s}).json().contains(u"self"_s), kWait);
        const CommandResult left = m_hosts->clustd(1, {u"leave"_s});
        QVERIFY2(left.code == 0, left.err.constData());
    }

    void aMachineLeavesAfterApplyHasRemovedIt()
    {
        growToThree();
        // The third machine is a voter when it leaves, and the second is a standby.
        for (const int i : {2, 1}) {
            removeFromFirstFile(i);
            const CommandResult applied = applyOnFirst();
            QVERIFY2(applied.code == 0 && applied.err.contains("run 'clustd leave' there"),
                applied.err.constData());
            const CommandResult left = m_hosts->clustd(i, {u"leave"_s});
            QVERIFY2(left.code == 0, left.err.constData());
        }
        QCOMPARE(voters(0), 1);
    }

    void aNewJoinKeyBringsNoRemovedMachineBack()
    {
        growToThree();
        m_hosts->stop(2);
        removeFromFirstFile(2);
        QCOMPARE(applyOnFirst().code, 0);
        QVERIFY(stateDirectory(0).remove(u"join-key"_s));
        QCOMPARE(applyOnFirst().code, 0);
        // This departure makes both runners process their admissions.
        const CommandResult left = m_hosts->clustd(1, {u"leave"_s});
        QVERIFY2(left.code == 0, left.err.constData());
        QVERIFY(!m_hosts->contents(0).contains("cm-2"));
        QVERIFY(!(m_hosts->contents(0) + m_hosts->contents(1, u".left"_s)).contains("cm-3"));
    }

    void anEditedFileDoesNotUndoAJoin()
    {
        join(1);
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"nodes"_s].toArray().size(), 2, kWait);
        const QStringList line = m_hosts->invite({u"--new"_s}).value(0);
        QCOMPARE(
            m_hosts->clustd(2, line + QStringList{u"--address"_s, m_hosts->member(2)}).code, 0);
        const QByteArray edit = "log: {level: warning}\n";
        write(m_hosts->file(0), m_hosts->contents(0) + edit);
        m_hosts->start(2);
        QTRY_VERIFY_WITH_TIMEOUT(runnerHasApplied(1, "cm-3"), kWait);
        const CommandResult refused = applyOnFirst();
        QVERIFY2(
            refused.code == 1 && refused.err.contains("cm-3 has joined"), refused.err.constData());
        write(m_hosts->file(0), m_hosts->contents(1) + edit);
        QCOMPARE(applyOnFirst().code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(voters(0), 3, kWait);
    }

    void aCloneDoesNotInheritMaintenance()
    {
        join(1);
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"nodes"_s].toArray().size(), 2, kWait);
        QCOMPARE(m_hosts->clustd(1, {u"maintenance"_s, u"on"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(stateDirectory(1).exists(u"settings.json"_s), kWait);
        QVERIFY(QDir().mkpath(stateDirectory(2).path()));
        QVERIFY(QFile::copy(m_hosts->file(1), m_hosts->file(2)));
        for (const QString &name : {u"machine"_s, u"settings.json"_s, u"join-key"_s})
            QVERIFY(
                QFile::copy(stateDirectory(1).filePath(name), stateDirectory(2).filePath(name)));
        join(2, {u"--force"_s});
        QTRY_COMPARE_WITH_TIMEOUT(status(0)[u"can_lose"_s].toInt(), 1, kWait);
        const CommandResult moved = m_hosts->clustd(0, {u"maintenance"_s, u"on"_s, u"--json"_s});
        QCOMPARE(moved.json()[u"to"_s].toString(), u"cm-3"_s);
        QVERIFY(status(2)[u"active"_s].toBool());
    }

    void anEarlierStateDirectoryBringsNoMaintenanceBack()
    {
        join(1);
        QTRY_VERIFY_WITH_TIMEOUT(stateDirectory(1).exists(u"vote"_s), kWait);
        const QByteArray original = m_hosts->contents(1);
        for (const bool isOn : {true, false}) {
            QCOMPARE(m_hosts->clustd(1, {u"maintenance"_s, isOn ? u"on"_s : u"off"_s}).code, 0);
            m_hosts->stop(1);
            write(m_hosts->file(1), original + (isOn ? "state_dir: elsewhere\n" : ""));
            m_hosts->start(1);
            QCOMPARE(status(1)[u"nodes"_s].toArray().at(1)[u"maintenance"_s], QJsonValue(isOn));
        }
    }

    void machinesLeaveOneAfterTheOther()
    {
        growToThree();
        const CommandResult first = m_hosts->clustd(0, {u"leave"_s});
        QVERIFY2(first.code == 0, first.err.constData());
        QVERIFY(m_hosts->contents(0).isEmpty());
        QVERIFY(!m_hosts->contents(1).contains("cm-1"));
        QVERIFY2(first.err.contains("remains as the only voter"), first.err.constData());
        QTRY_COMPARE_WITH_TIMEOUT(voters(1), 1, kWait);
        const CommandResult rest
            = m_hosts->clustd(2, {u"leave"_s, u"--all"_s, u"--ssh"_s, m_hosts->ssh(), u"--json"_s});
        QVERIFY2(rest.code == 0, rest.err.constData());
        QVERIFY(rest.json()[u"last"_s].toBool());
        QVERIFY(m_hosts->contents(1).isEmpty() && m_hosts->contents(2).isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestDaemonGrowing)
#include "tst_daemon_growing.moc"
