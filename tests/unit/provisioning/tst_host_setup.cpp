// Can an `init` or `join` that was interrupted be finished or undone?

#include "provisioning/host_setup.h"
#include "provisioning/system_unit.h"
#include "unit/provisioning/scripted_host.h"

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;

class TestHostSetup : public QObject
{
    Q_OBJECT

    static constexpr Unfinished::Kind kInit = Unfinished::Kind::Init;
    std::unique_ptr<FakeSystemctl> m_systemctl;
    std::unique_ptr<ScriptedHost> m_host;
    std::unique_ptr<NewConfigFile> m_file;
    config::Loaded m_loaded;

    [[nodiscard]] bool hasWritten() const
    {
        return HostSetup::hasWritten(Unfinished(m_host->file(), kInit), m_host->file());
    }

private Q_SLOTS:
    void init()
    {
        m_systemctl = std::make_unique<FakeSystemctl>();
        m_host = std::make_unique<ScriptedHost>();
        m_loaded = config::loadConfig(m_host->file());
        QVERIFY(QFile::remove(m_host->file()));
        m_file = std::make_unique<NewConfigFile>(
            NewConfigFile::prepare(m_host->file(), false).value());
    }

    void cleanup() { m_systemctl.reset(); }

    void itIsUnfinishedFromTheFirstChangeToTheLast()
    {
        HostSetup setup(*m_file, kInit, false);
        QVERIFY(setup.begin(m_loaded, {{u"web.service"_s}}, {}));
        QCOMPARE(m_systemctl->calls(), "disable web.service\n");
        QCOMPARE(Unfinished::allOf(m_host->file()).size(), 1);
        QVERIFY(!hasWritten());
        QVERIFY(setup.write(m_loaded, [] { return Result<void>(); }));
        m_host->write(u"config.yml"_s, m_loaded.yaml + "# corrected by hand\n");
        QVERIFY(hasWritten());
        QVERIFY(HostSetup(*m_file, kInit, false).start(*m_loaded.config, m_host->daemon));
        QVERIFY(Unfinished::allOf(m_host->file()).isEmpty());
    }

    void aFileCountsAsWrittenOnlyIfItIsTheNewOne()
    {
        QVERIFY(HostSetup(*m_file, kInit, false).begin(m_loaded, {}, {}));
        m_host->write(u"config.yml"_s, "# the one that --force is to replace\n");
        QVERIFY(!hasWritten());
        m_host->write(u"config.yml"_s, m_loaded.yaml);
        QVERIFY(hasWritten());
    }

    void aStepThatFailsIsUnfinishedAndCanBeUndone()
    {
        m_systemctl->setFails(true);
        const auto begun
            = HostSetup(*m_file, kInit, false).begin(m_loaded, {{u"web.service"_s}}, {});
        QVERIFY(!begun && begun.error().code == ErrorCode::Timeout);
        m_systemctl->setFails(false);
        QVERIFY(HostSetup::undoInterruptedSetup(m_host->file()).value());
        QVERIFY(m_systemctl->calls().endsWith("\nenable web.service\n"));
        QVERIFY(m_host->files().isEmpty());
    }

    void aLinkedUnitIsLinkedAgainAfterItIsDisabled()
    {
        QVERIFY(QFile::link(u"/opt/app/worker.service"_s, m_host->path(u"worker.service"_s)));
        QVERIFY(QFile::link(u"/lib/systemd/system/ssh.service"_s, m_host->path(u"sshd.service"_s)));
        QVERIFY(disableUnits(
            {u"worker.service"_s, u"sshd.service"_s, u"web.service"_s}, m_host->path({})));
        QCOMPARE(m_systemctl->calls(),
            "disable worker.service sshd.service web.service\nlink /opt/app/worker.service\n");
    }

    void itRecordsWhetherItEndedKeepalived()
    {
        const auto recordAfter = [this](bool hasKeepalived) {
            const NewConfigFile file = NewConfigFile::prepare(m_host->file(), true).value();
            HostSetup setup(file, kInit, false);
            const bool isDone
                = setup.begin(m_loaded, {.isVipManagedByKeepalived = hasKeepalived}, {})
                && setup.write(m_loaded, [] { return Result<void>(); })
                && setup.start(*m_loaded.config, m_host->daemon);
            return isDone ? m_host->read(u"state/keepalived.state"_s) : QByteArray();
        };
        QCOMPARE(recordAfter(true), "ended\n");
        QCOMPARE(recordAfter(false), "ended\n"); // --force replaces the configuration.
        QVERIFY(QFile::remove(m_host->file()));
        QCOMPARE(recordAfter(false), "untouched\n");
    }

    void aMachineThatHasLeftMayBeginAgain()
    {
        QVERIFY(markAsLeftAndRemoveState(*m_loaded.config));
        HostSetup setup(*m_file, kInit, false);
        QVERIFY(setup.begin(m_loaded, {}, {}));
        QVERIFY(setup.write(m_loaded, [] { return Result<void>(); }));
        QVERIFY(!QFile::exists(m_host->path(u"state/commitment"_s)));
    }
};

QTEST_GUILESS_MAIN(TestHostSetup)
#include "tst_host_setup.moc"
