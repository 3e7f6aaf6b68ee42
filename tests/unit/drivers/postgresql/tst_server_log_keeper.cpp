// Does a machine have its own server log, and no other, after a repair that may be interrupted?

#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/server/server_log_keeper.h"
#include "util/run_to_end.h"

#include <QTemporaryDir>
#include <QTest>

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestServerLogKeeper : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_folder;
    std::unique_ptr<PersistentReplicationState> m_state;

    [[nodiscard]] ProcessScope scope() const { return {u"c"_s, u"cm-1"_s, m_folder->path()}; }

    /// Each step uses a new object, as a restarted process would.
    [[nodiscard]] ServerLogKeeper keeper() const
    {
        PostgresqlSettings settings;
        settings.dataDirectory = m_folder->filePath(u"data"_s);
        return {settings, *m_state, scope(), u"db"_s};
    }

    /// Runs @p script in the data directory, and expects it to print @p output.
    void shell(const QString &script, const QByteArray &output = {}) const
    {
        const ProgramResult result
            = runToEnd({u"sh"_s, u"-ec"_s, u"mkdir -p \"$0\"; cd \"$0\"; "_s + script,
                           m_folder->filePath(u"data"_s)},
                {.timeout = std::chrono::seconds(60), .mergesErrorOutput = true});
        QCOMPARE(result.output.simplified(), output);
        QVERIFY(result.hasSucceeded());
    }

    void createLayout() const
    {
        QFETCH(QString, setUp);
        QFETCH(QString, directory);
        shell(u"%1; echo own >%2/Mon.log; echo \"log_directory='%2'\" >>postgresql.conf"_s.arg(
            setUp, directory));
    }

    void copyPrimaryLogTo(const QString &root) const
    {
        QFETCH(QString, copiedTo);
        shell(u"mkdir -p %1/%2; cd %1/%2; echo other | tee Mon.log >Tue.csv"_s.arg(root, copiedTo));
    }

    void verifyOwnLogOnly() const
    {
        QFETCH(QString, directory);
        shell(u"cat %1/Mon.log server.key; test ! -e ../data.clustd-log; ! grep -rx other .."_s.arg(
                  directory),
            "own key");
    }

private Q_SLOTS:
    void init()
    {
        m_folder = std::make_unique<QTemporaryDir>();
        m_state = std::make_unique<PersistentReplicationState>(scope(), u"db"_s);
        shell(
            u"echo 15 >PG_VERSION; echo key >server.key; echo \"log_filename='%a.log'\" >postgresql.conf"_s);
    }

    void theLogSurvivesAnInterruptedRewind_data()
    {
        QTest::addColumn<QString>("setUp");
        QTest::addColumn<QString>("directory");
        QTest::addColumn<QString>("copiedTo");
        QTest::newRow("default") << "mkdir log"
                                 << "log"
                                 << "log";
        QTest::newRow("nested") << "mkdir -p a/b"
                                << "./a/b/"
                                << "a/b";
        QTest::newRow("absolute") << "mkdir a"
                                  << "$PWD/a"
                                  << "a";
        QTest::newRow("the data directory") << "true"
                                            << "."
                                            << ".";
        QTest::newRow("link outwards") << "mkdir ../a; ln -s ../a log"
                                       << "log"
                                       << "log";
        QTest::newRow("link on the way") << "mkdir -p ../a/b; ln -s ../a a"
                                         << "a/b"
                                         << "a/b";
        QTest::newRow("link inwards") << "mkdir a; ln -s data/a ../b"
                                      << "$PWD/../b"
                                      << "a";
        QTest::newRow("link within") << "mkdir a; ln -s a log"
                                     << "log"
                                     << "a";
    }

    void theLogSurvivesAnInterruptedRewind()
    {
        createLayout();
        QVERIFY(keeper().setAside() && keeper().setAside());
        QVERIFY(keeper().recordRewindStart() && m_state->markDataUnusable());
        copyPrimaryLogTo(u"."_s);
        shell(u": >postgresql.conf"_s);
        keeper().restore();
        keeper().restore();
        m_state->markDataUsable();
        keeper().restore();
        verifyOwnLogOnly();
    }

    void theLogReturnsIfTheRewindNeverBegins_data() { theLogSurvivesAnInterruptedRewind_data(); }
    void theLogReturnsIfTheRewindNeverBegins()
    {
        createLayout();
        QVERIFY(keeper().setAside() && keeper().recordRewindStart());
        keeper().restore();
        QVERIFY(m_state->markDataUnusable());
        keeper().restore();
        verifyOwnLogOnly();
    }

    void aBaseBackupBringsNoLog_data() { theLogSurvivesAnInterruptedRewind_data(); }
    void aBaseBackupBringsNoLog()
    {
        createLayout();
        copyPrimaryLogTo(u"clustd-new"_s);
        shell(u"mv postgresql.conf clustd-new"_s); // A joining machine has no settings yet.
        keeper().removeFromBackup(m_folder->filePath(u"data/clustd-new"_s));
        verifyOwnLogOnly();
    }

    void aLogThatWasWrittenInTheMeantimeIsKeptToo()
    {
        shell(u"mkdir log; echo first >log/Mon.log"_s);
        QVERIFY(keeper().setAside() && keeper().recordRewindStart());
        shell(u"echo second >log/Mon.log"_s);
        keeper().restore();
        shell(u"cat log/Mon.log.1 log/Mon.log"_s, "first second");
    }

    void theDatabaseIsNeverTakenForALog()
    {
        shell(u"mkdir -p log/wal base; ln -s log/wal pg_wal; echo data | tee pg_wal/1 >base/1; "
              u"echo log_directory=base >>postgresql.conf"_s);
        QVERIFY(keeper().setAside() && keeper().recordRewindStart() && m_state->markDataUnusable());
        keeper().restore();
        shell(u"cat pg_wal/1 base/1"_s, "data data");
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerLogKeeper)
#include "tst_server_log_keeper.moc"
