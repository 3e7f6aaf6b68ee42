// Which refusals of RESUME mean that the pooler serves its clients?

#include "drivers/pgbouncer/pgbouncer_driver.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestPgbouncerDriver : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void checkJudgesARefusedResume_data()
    {
        QTest::addColumn<QByteArray>("refusal");
        QTest::addColumn<bool>("isHealthy");
        QTest::newRow("not paused") << QByteArray("ERROR:  database shop is not paused") << true;
        QTest::newRow("no client has used it yet")
            << QByteArray("ERROR:  no such database: shop") << true;
        QTest::newRow("no pooler")
            << QByteArray("psql: error: connection to server failed") << false;
    }

    void checkJudgesARefusedResume()
    {
        QFETCH(QByteArray, refusal);
        QFETCH(bool, isHealthy);
        const QTemporaryDir directory;
        QFile psql(directory.filePath(u"psql"_s));
        QVERIFY(psql.open(QIODevice::WriteOnly));
        psql.write("#!/bin/sh\necho '" + refusal + "' >&2\nexit 1\n");
        psql.close();
        QVERIFY(psql.setPermissions(QFileDevice::ReadOwner | QFileDevice::ExeOwner));
        DriverConfig config;
        config.name = u"pool"_s;
        config.own = Settings(PgbouncerSettings{
            {u"host="_s + directory.path()}, {u"shop"_s}, psql.fileName(), std::nullopt});
        PgbouncerDriver driver(config, {u"c"_s, u"cm-1"_s, directory.path()});

        QList<Outcome> outcomes;
        const auto record = [&outcomes](const Outcome &outcome) { outcomes += outcome; };
        driver.start({}, record);
        QTRY_COMPARE(outcomes.size(), 1);
        driver.check({}, record);
        QTRY_COMPARE(outcomes.size(), 2);
        QCOMPARE(outcomes.constLast().isOk, isHealthy);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPgbouncerDriver)
#include "tst_pgbouncer_driver.moc"
