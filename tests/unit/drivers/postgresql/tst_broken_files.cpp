// Is a broken configuration file of PostgreSQL recognized, and described without its content?

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/data_location.h"
#include "drivers/postgresql/server/settings_trial.h"
#include "util/replace_file.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestBrokenFiles : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void incompleteSettingsNameNoDataDirectory_data()
    {
        QTest::addColumn<QString>("text");
        QTest::addColumn<bool>("isComplete");
        QTest::newRow("a missing include") << "include 'absent'" << false;
        QTest::newRow("a missing directory") << "include_dir 'absent'" << false;
        QTest::newRow("an optional include") << "include_if_exists 'absent'" << true;
        QTest::newRow("an extension's setting") << "includer.name = 'absent'" << true;
    }
    void incompleteSettingsNameNoDataDirectory()
    {
        QFETCH(QString, text);
        QFETCH(bool, isComplete);
        const QTemporaryDir directory;
        PostgresqlSettings settings;
        settings.dataDirectory = directory.filePath(u"data"_s);
        settings.configFileOutsideDataDirectory = directory.filePath(u"postgresql.conf"_s);
        QVERIFY(replaceFile(settings.postgresqlConfPath(), text.toUtf8()));
        QCOMPARE(describeUnreadableConfig(settings).isEmpty(), isComplete);
        QCOMPARE(DataLocation(settings, {}, u"db"_s).checkNotStale().has_value(), isComplete);
    }

    void namesTheFirstInvalidRuleWithoutQuotingIt()
    {
        const QStringList output{u"LOG:  hostssl record cannot match because SSL is disabled"_s,
            u"HINT:  Set ssl = on in postgresql.conf."_s,
            u"CONTEXT:  line 1 of configuration file \"/hba\""_s,
            u"LOG:  authentication option not in name=value format: secret"_s,
            u"CONTEXT:  line 7 of configuration file \"/included\""_s,
            u"FATAL:  could not load /hba"_s};
        QCOMPARE(readHbaRejection(output, u"/hba"_s), u"line 7 of /included is invalid"_s);
    }

    void onlyALaterStepOfTheStartProvesTheRulesValid()
    {
        QCOMPARE(
            readHbaRejection({u"LOG:  startup process (PID 7) exited"_s}, u"/hba"_s), QString());
        QVERIFY(!readHbaRejection({u"FATAL:  could not create lock file"_s}, u"/hba"_s));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestBrokenFiles)
#include "tst_broken_files.moc"
