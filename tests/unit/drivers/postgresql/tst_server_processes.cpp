// Are the server's processes told apart by their titles, whatever users and databases are called?

#include "drivers/postgresql/server/server_processes.h"

#include <QTest>

#include <utility>

namespace clustd::drivers {

class TestServerProcesses : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void classifiesTitles()
    {
        using Kind = ServerProcessKind;
        const std::vector<std::pair<const char *, Kind>> titles{
            {"postgres: startup ", Kind::Startup},
            {"postgres: 15/main: startup recovering 000000010000000000000003", Kind::Startup},
            {"postgres: my shop: checkpointer ", Kind::Checkpointer},
            {"postgres: 17/main: slotsync worker ", Kind::SlotSyncWorker},
            {"postgres: startup shop 10.0.0.9(4711) idle", Kind::ClientSession},
            {"postgres: checkpointer shop [local]", Kind::ClientSession},
            {"postgres: autovacuum worker a: startup", Kind::Other},
            {"postgres: walsender clustd fd00::2(4711) streaming 0/3000148",
                Kind::ClusterWalSender},
            {"postgres: walsender clustd 10.0.0.2(4711) sending backup", Kind::BaseBackupSender},
            {"postgres: walsender cdc shop [local] START_REPLICATION", Kind::ThirdPartyWalSender},
            {"/usr/lib/postgresql/15/bin/postgres -D /data", Kind::Other}};
        for (const auto &[title, kind] : titles)
            QVERIFY2(classifyServerProcess(QString::fromLatin1(title)) == kind, title);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerProcesses)
#include "tst_server_processes.moc"
