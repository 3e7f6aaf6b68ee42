// Does the primary reload its files only after it could write postgresql.auto.conf?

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
            then(QStringList{u"clustd_a"_s});
    }
    [[nodiscard]] bool isIdle() const override { return true; }
    void close(const QString & /*why*/) override { }

    QString statements;
    bool isFileReadable = false;
};

} // namespace

class TestStandbySlotsUpdater : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reloadsOnlyAfterASuccessfulWrite()
    {
        SessionWithOutdatedSlots session;
        StandbySlotsUpdater updater(session, nullptr);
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
