// For which replicas do subscribers wait, and does the primary change that setting safely?

#include "drivers/postgresql/primary/standby_slots_updater.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A server whose list of slots always needs an update, and that answers at once.
struct SessionWithOutdatedSlots final : SqlSession
{
    void setPsqlCommand(const ChildSpec & /*spec*/) override { }
    void runQuery(const QString &sql, Duration /*timeout*/, RowsCallback then) override
    {
        statements += sql;
        if (sql.startsWith(u"ALTER SYSTEM") && !isFileReadable)
            then(fail(ErrorCode::System, {}, u"Permission denied"_s));
        else
            then(QStringList{u'=' + setting});
    }
    [[nodiscard]] bool isIdle() const override { return true; }
    void close(const QString & /*why*/) override { }

    QString setting = u"clustd_a"_s;
    QString statements;
    bool isFileReadable = false;
};

} // namespace

class TestStandbySlotsUpdater : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void subscribersWaitWhileCommitsDo_data()
    {
        QTest::addColumn<QString>("streaming"); // One letter per replica; the voters are a to e.
        QTest::addColumn<quint32>("requiredAckCount");
        QTest::addColumn<QString>("expected");
        const QString waiting = queries::kAwaitingReplicasSlot.toString();
        QTest::newRow("all streaming replicas count")
            << "bcs" << 1U << "clustd_b, clustd_c, clustd_s";
        QTest::newRow("one replica is enough") << "c" << 1U << "clustd_c";
        QTest::newRow("no replica") << "" << 1U << waiting;
        QTest::newRow("a standby confirms no commit") << "s" << 1U << waiting;
        QTest::newRow("one of two needed replicas") << "bs" << 2U << waiting;
        QTest::newRow("alone or asynchronous") << "" << 0U << "";
        QTest::newRow("asynchronous with a replica") << "b" << 0U << "clustd_b";
    }

    void subscribersWaitWhileCommitsDo()
    {
        QFETCH(QString, streaming);
        QFETCH(quint32, requiredAckCount);
        QList<queries::ReplicaSlotUse::Stream> streams;
        for (const QChar name : std::as_const(streaming))
            streams += queries::ReplicaSlotUse::Stream{u"clustd_"_s + name, name};
        QTEST(chooseStandbySlots(streams, {u"a b c d e"_s.split(u' '), requiredAckCount}),
            "expected");
    }

    void keepsTheUsersValue()
    {
        SessionWithOutdatedSlots session;
        session.setting = u"clustd_a, barman"_s;
        StandbySlotsUpdater updater(
            session, [] { return CommitRule(); }, nullptr);
        updater.startPolling();
        QCOMPARE(session.statements, queries::replicaSlotUse().sql);
    }

    void reloadsOnlyAfterASuccessfulWrite()
    {
        SessionWithOutdatedSlots session;
        StandbySlotsUpdater updater(
            session, [] { return CommitRule(); }, nullptr);
        updater.startPolling();
        QTRY_VERIFY(session.statements.contains(u"ALTER SYSTEM"));
        QVERIFY(!session.statements.contains(u"pg_reload_conf"));
        session.isFileReadable = true;
        QTRY_VERIFY(session.statements.contains(u"pg_reload_conf"));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestStandbySlotsUpdater)
#include "tst_standby_slots_updater.moc"
