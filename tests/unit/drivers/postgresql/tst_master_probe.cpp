// Does the probe tell a lost primary from one that only refuses its query?

#include "drivers/postgresql/replica/master_probe.h"

#include <QSignalSpy>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Fails every query at once.
struct RefusingSession final : SqlSession
{
    void setPsqlCommand(const ChildSpec & /*spec*/) override { }
    void runQuery(const QString & /*sql*/, Duration /*timeout*/, RowsCallback then) override
    {
        then(fail(ErrorCode::System, {}, error));
    }
    [[nodiscard]] bool isIdle() const override { return true; }
    void close(const QString & /*why*/) override { }

    QString error;
};

} // namespace

class TestMasterProbe : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reportsOnlyAPrimaryThatDoesNotRun_data()
    {
        QTest::addColumn<QString>("error");
        QTest::addColumn<bool>("isLost");
        QTest::newRow("no answer") << u"PostgreSQL does not answer"_s << true;
        QTest::newRow("shutdown") << u"FATAL:  the database system is shutting down"_s << true;
        QTest::newRow("full") << u"FATAL:  sorry, too many clients already"_s << false;
        QTest::newRow("privilege") << u"ERROR:  permission denied for function f"_s << false;
    }

    void reportsOnlyAPrimaryThatDoesNotRun()
    {
        QFETCH(QString, error);
        QFETCH(bool, isLost);
        RefusingSession session;
        session.error = error;
        MasterProbe probe([&session](QObject *) { return &session; }, [] { return true; }, nullptr);
        const QSignalSpy losses(&probe, &MasterProbe::primaryLost);
        auto *timer = probe.findChild<QTimer *>();
        const QSignalSpy polls(timer, &QTimer::timeout);
        timer->setInterval(0);
        probe.start();
        QTRY_VERIFY(polls.size() > 20);
        QCOMPARE(!losses.isEmpty(), isLost);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestMasterProbe)
#include "tst_master_probe.moc"
