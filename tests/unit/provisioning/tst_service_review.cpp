// Do init, join and doctor learn which data of a Compose project stay behind, which ports it needs,
// and whether it is healthy? A script stands in for Docker. Which of a unit's paths count as data?

#include "config/config_loader.h"
#include "provisioning/service_review.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestServiceReview : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init()
    {
        m_directory = QTemporaryDir();
        for (const QString &name : {u"docker"_s, u"docker-compose"_s})
            QVERIFY(QFile::copy(
                QFINDTESTDATA("../drivers/container/docker"), m_directory.filePath(name)));
        QVERIFY(QDir(m_directory.path()).mkdir(u"all"_s));
        write(u"name"_s, "web");
        const QByteArray directory = QFile::encodeName(m_directory.path());
        qputenv("PATH", directory + ':' + m_path);
        m_config
            = config::parseConfig("drivers:\n- {name: disk, type: systemd, unit: srv-drbd.mount}\n"
                                  "- {name: web, type: container, compose: "
                    + directory + "}\n",
                u"config.yml"_s)
                  .asFarAsRead;
        QCOMPARE(m_config.drivers.size(), 2U);
    }

    void cleanup() { qputenv("PATH", m_path); }

    void readsTheFilesIfNoContainerExists()
    {
        write(u"config"_s,
            "services:\n"
            "  long:\n"
            "    ports: [{published: '3002', protocol: tcp}, {published: '53', protocol: udp}]\n"
            "    volumes:\n"
            "    - {type: volume, source: db, target: /a}\n"
            "    - {type: volume, source: nas, target: /b}\n"
            "    - {type: bind, source: /srv/conf, target: /c, read_only: true}\n"
            "    - {type: tmpfs, target: /d}\n"
            "  short:\n"
            "    ports: ['127.0.0.1:3001:80/tcp', '54:53/udp']\n"
            "    volumes: [/cache, 'db:/a:rw', '/nfs2:/b:rw', '/nfs/x:/c:rw', '/srv/drbd/x:/d', "
            "'/etc:/e:ro,z',\n"
            "              '/var/run/postgresql:/f:rw', 'bound:/g:rw']\n"
            "volumes:\n"
            "  db: {name: web_db}\n"
            "  nas: {driver_opts: {type: nfs}}\n"
            "  bound: {driver_opts: {type: none, o: bind, device: /nfs/y}}\n");
        const ServiceReview review
            = reviewServices(m_config, {{"/", "/nfs", "nfs4"}, {"/", "/nfs2", "fuse.mergerfs"}});
        QCOMPARE(listedIn(review),
            u"anonymous volume /cache of short, bind mount /nfs2, volume web_db"_s);
        QCOMPARE(review.localData.at(0).health, drivers::Health::Warning);
        QCOMPARE(review.tcpPorts, (QList<quint16>{3002, 3001}));
        m_config.server.bindPort = 3001;
        QVERIFY(findAlternativePort(m_config, review) > 3002);

        m_config.cluster.role = election::MachineRole::Witness;
        QVERIFY(reviewServices(m_config).localData.isEmpty());
    }

    void prefersTheContainerToTheFiles()
    {
        addRunningContainer();
        write(u"config"_s, "services: {app: {volumes: [/other]}}");
        write(u"all/app/json"_s,
            "{\"Mounts\": [{\"Type\": \"tmpfs\", \"RW\": true},"
            "{\"Type\": \"bind\", \"Source\": \"/srv/conf\", \"RW\": false},"
            "{\"Type\": \"bind\", \"Source\": \"/srv/my files\", \"RW\": true},"
            "{\"Type\": \"volume\", \"Destination\": \"/db\", \"RW\": true, \"Name\": \""
                + QByteArray(64, 'a') + "\"}]}");
        QCOMPARE(listedIn(reviewServices(m_config, {})),
            u"anonymous volume /db of app, bind mount /srv/my files"_s);
    }

    void isSilentOnlyIfNothingStaysBehind()
    {
        write(u"config"_s, "services: {app: {image: tiny}}");
        QVERIFY(reviewServices(m_config).localData.isEmpty());
        write(u"mistake"_s, "invalid");
        QVERIFY(listedIn(reviewServices(m_config)).contains(u"could not list"));
    }

    void aUnitsLogsCachesAndSharedStorageAreNoLocalData()
    {
        const UnitStorage storage{
            .stateDirectories = {u"/var/lib/shop"_s, u"/var/lib/nas/shop"_s, u"/var/lib/a/cache"_s},
            .writablePaths = {u"/var/spool"_s, u"/srv/absent directory"_s, u"/etc"_s},
            .openFiles
            = {u"/var/lib/shop/orders.db"_s, u"/var/lib/shop2/catalog"_s, u"/srv/blog/posts.db"_s,
                u"/srv/blog/posts.db"_s, u"/srv/blog/logs/today"_s, u"/srv/blog/error.log.1"_s,
                u"/srv/blog/access_log"_s, u"/srv/blog/.cache/page"_s, u"/srv/drbd/orders.db"_s,
                u"/var/library/index"_s, u"/srv/san/orders.db"_s, u"/home/shop/orders.db"_s}};
        QCOMPARE(
            selectLocalData(storage, m_config,
                {{"/", "/var/lib/nas", "nfs4"}, {"/", "/srv", "ext4"}, {"/", "/srv/san", "gfs2"}}),
            (QStringList{u"/var/lib/shop"_s, u"/var/spool"_s, u"/var/lib/shop2/catalog"_s,
                u"/srv/blog/posts.db"_s}));
    }

    void closedFilesAreDataUnlessTheyAreEmptyDisposableOrShared()
    {
        const QString directory = m_directory.filePath(u"unit"_s);
        QVERIFY(!isDataDirectory(directory, {}));
        for (const QString &name : {u"cache"_s, u"nas"_s, u"store/2"_s})
            QVERIFY(QDir(directory).mkpath(name));
        for (const QString &name : {u"cache/page"_s, u"nas/db"_s, u"a.log"_s, u"a.pid"_s})
            write(u"unit/"_s + name, "1");
        QVERIFY(QFile(directory + u"/marker"_s).open(QIODevice::WriteOnly));
        const std::vector<MountEntry> shared{{"/", QFile::encodeName(directory) + "/nas", "nfs4"}};
        QVERIFY(!isDataDirectory(directory, shared));
        write(u"unit/store/2/db"_s, "1");
        QVERIFY(isDataDirectory(directory, shared));
        const UnitStorage stateless{
            .stateDirectories = {u"/var/lib/unbound"_s}, .openFiles = {u"/var/lib/nginx/body/1"_s}};
        QCOMPARE(selectLocalData(stateless, m_config, {}), QStringList());
    }

    void findsOnlyExistingFilesThatAreOpenForWriting()
    {
        QFile written(m_directory.filePath(u"written"_s));
        QFile deleted(m_directory.filePath(u"deleted"_s));
        QFile read(m_directory.filePath(u"name"_s));
        QVERIFY(written.open(QIODevice::Append) && deleted.open(QIODevice::ReadWrite)
            && read.open(QIODevice::ReadOnly) && QFile::remove(deleted.fileName()));
        QCOMPARE(filesOpenForWriting(pid_t(QCoreApplication::applicationPid()))
                     .filter(m_directory.path()),
            QStringList{written.fileName()});
    }

    void refusesOnlyAFailedHealthCheck()
    {
        using Verdicts = QList<drivers::Health>;
        const auto judge = [this](const QByteArray &health, const QByteArray &checkedAt) {
            write(u"all/app/health"_s, health);
            write(u"all/app/checked"_s, "2026-01-01T" + checkedAt + ":00Z");
            const auto findings = awaitServiceHealth(m_config, {}, std::chrono::seconds(0));
            return findings.isEmpty() ? Verdicts() : Verdicts{findings.at(0).health};
        };
        addRunningContainer();
        QCOMPARE(judge("healthy", "12:01"), Verdicts());
        QCOMPARE(judge("unhealthy", "12:01"), Verdicts{drivers::Health::Fault});
        QCOMPARE(judge("starting", "12:01"), Verdicts{drivers::Health::Fault});
        QCOMPARE(judge("starting", "11:59"), Verdicts{drivers::Health::Warning});
        QVERIFY(QFile::remove(m_directory.filePath(u"all/app/pid"_s)));
        QCOMPARE(judge("unhealthy", "12:01"), Verdicts());
    }

    void warnsOfACrashedContainerAndOfASilentEngine()
    {
        addRunningContainer();
        QVERIFY(QFile::remove(m_directory.filePath(u"all/app/pid"_s)));
        write(u"all/app/exit"_s, "3");
        QCOMPARE(
            awaitServiceHealth(m_config, {}).value(0).what, u"web: app has exited with code 3"_s);
        write(u"refuses"_s, {});
        QVERIFY(awaitServiceHealth(m_config, {}).value(0).what.contains(u"did not report"));
    }

    void waitsForAStartingContainer()
    {
        addRunningContainer();
        write(u"all/app/health"_s, "starting");
        const auto findings = awaitServiceHealth(
            m_config, [this](const QString &) { write(u"all/app/health"_s, "unhealthy"); });
        QCOMPARE(findings.value(0).what, u"web: app is unhealthy"_s);
        QVERIFY(findings.at(0).remedy.contains(u"healthcheck: {disable: true}"));
    }

private:
    static QString listedIn(const ServiceReview &review)
    {
        return review.localData.value(0).what.section(u": "_s, -1);
    }

    void write(const QString &name, const QByteArray &text) const
    {
        QFile file(m_directory.filePath(name));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text + '\n') > 0);
    }

    void addRunningContainer() const
    {
        QVERIFY(QDir(m_directory.path()).mkdir(u"all/app"_s));
        write(u"all/app/project"_s, "web");
        write(u"all/app/exit"_s, "0");
        write(u"all/app/policy"_s, "always");
        write(u"all/app/health"_s, {});
        write(u"all/app/started"_s, "2026-01-01T12:00:00Z");
        write(u"all/app/pid"_s, QByteArray::number(QCoreApplication::applicationPid()));
    }

    const QByteArray m_path = qgetenv("PATH");
    QTemporaryDir m_directory;
    config::Config m_config;
};

QTEST_GUILESS_MAIN(TestServiceReview)
#include "tst_service_review.moc"
