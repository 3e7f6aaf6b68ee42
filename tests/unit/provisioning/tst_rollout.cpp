// Does `apply` bring a file to all machines or to none, and say so when it cannot tell?

#include "provisioning/config_apply_session.h"
#include "provisioning/membership.h"
#include "provisioning/rollout.h"
#include "runner/config_revision.h"
#include "unit/provisioning/scripted_host.h"

#include <array>

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;

class TestRollout : public QObject
{
    Q_OBJECT

    static constexpr std::size_t kFollower = 0;
    static constexpr std::size_t kOwn = 1;
    static constexpr std::size_t kMaster = 2;
    const QByteArray m_fresh = ScriptedHost::yaml() + "log: {level: debug}\n";
    std::unique_ptr<std::array<ScriptedHost, 3>> m_hosts;

    [[nodiscard]] ScriptedHost &host(std::size_t i) const { return m_hosts->at(i); }

    [[nodiscard]] QList<QMap<QString, QByteArray>> allFiles() const
    {
        return {host(0).files(), host(1).files(), host(2).files()};
    }

    /// @param confirm runs between the check and the change; false makes it a dry run
    /// @return nothing if it succeeds
    [[nodiscard]] std::optional<ErrorCode> apply(
        const std::function<bool()> &confirm = [] { return true; }) const
    {
        std::vector<std::unique_ptr<ConfigApplySession>> changes;
        std::vector<RolloutTarget> targets;
        for (std::size_t i = 0; i < m_hosts->size(); ++i) {
            changes.push_back(
                std::make_unique<ConfigApplySession>(host(i).file(), host(i).daemon, nullptr));
            targets.push_back({QString::number(i), i == kOwn ? QUrl() : QUrl(u"ws://other:1"_s),
                true, [&change = *changes.back()](const QJsonObject &q) {
                    return change.handleRequest(q);
                }});
        }
        const ConfigValidationResult check = validateConfigOnTargets(targets,
            {{u"step"_s, u"check"_s}, {u"config"_s, QString::fromLatin1(m_fresh.toBase64())},
                {u"key"_s, QString::fromLatin1(runner::JoinKey::generate().text())}});
        if (!check.refusals.isEmpty())
            return ErrorCode::Refused;
        Unfinished record(host(kOwn).file(), Unfinished::Kind::Apply);
        Result<void> done = confirm() ? runRollout(targets, check, record) : Result<void>();
        for (const auto &change : changes) {
            if (const Result<void> finished = change->storeJoinKeyIfConfigInstalled(); !finished)
                done = finished;
        }
        return done ? std::nullopt : std::optional(done.error().code);
    }

    /// Records the configuration as being in force, as a running clustd does.
    static void recordRevision(const ScriptedHost &host)
    {
        const config::Loaded loaded = config::loadConfig(host.file());
        QVERIFY(QDir().mkpath(loaded.config->stateDir));
        QVERIFY(!runner::updateRevision(loaded).fingerprint.isEmpty());
        QVERIFY(runner::isRevisionRecordOfConfig(host.read(u"state/revision"_s), loaded));
    }

    void failReloads(std::size_t i, const QString &code) const
    {
        host(i).daemon.script[u"reload"_s]
            = [code](const QCborMap &) { return ScriptedDaemon::error(code); };
    }

private Q_SLOTS:
    void init() { m_hosts = std::make_unique<std::array<ScriptedHost, 3>>(); }

    void theMasterReloadsLast()
    {
        control::ClusterStatus status;
        status.self = u"a"_s;
        status.master = u"b"_s;
        for (const QString &id : {u"a"_s, u"b"_s, u"c"_s}) {
            status.nodes.emplace_back().id = id;
            status.nodes.back().uri = u"ws://%1:3001"_s.arg(id);
        }
        QStringList names;
        for (const RolloutTarget &target : listRolloutTargets(host(kOwn).config(), status, {}))
            names += target.machineName;
        QCOMPARE(names, (QStringList{u"c"_s, u"a"_s, u"b"_s}));
    }

    void theDaemonCannotNameAHost()
    {
        control::ClusterStatus status;
        status.self = u"a"_s;
        for (const QString &id : {u"b"_s, u"stranger"_s}) {
            status.nodes.emplace_back().id = id;
            status.nodes.back().uri = u"ws://elsewhere:3001"_s;
        }
        const config::Config config = host(kOwn).config();
        const std::vector<RolloutTarget> targets = listRolloutTargets(config, status, {});
        QCOMPARE(targets.size(), std::size_t(2));
        QCOMPARE(targets.front().uri, config.cluster.machines.front().uri);
    }

    void aRemovalNeedsAMaster_data()
    {
        QTest::addColumn<QString>("master");
        QTest::addColumn<QString>("id");
        QTest::addColumn<QString>("address");
        QTest::addColumn<QString>("role");
        QTest::addColumn<bool>("isAllowed");
        QTest::newRow("no master") << ""
                                   << "d"
                                   << "old"
                                   << "voter" << false;
        QTest::newRow("a standby") << ""
                                   << "d"
                                   << "old"
                                   << "standby" << false;
        QTest::newRow("never seen") << ""
                                    << ""
                                    << "old"
                                    << "voter" << false;
        QTest::newRow("the master has just failed") << "d"
                                                    << "d"
                                                    << "old"
                                                    << "voter" << false;
        QTest::newRow("this machine is master") << "a"
                                                << "d"
                                                << "old"
                                                << "voter" << true;
        QTest::newRow("a peer is master") << "b"
                                          << "d"
                                          << "old"
                                          << "voter" << true;
        QTest::newRow("the master") << "d"
                                    << "d"
                                    << "old"
                                    << "voter" << false;
        QTest::newRow("a witness") << ""
                                   << "d"
                                   << "old"
                                   << "witness" << true;
        QTest::newRow("a new address") << ""
                                       << "c"
                                       << "old"
                                       << "voter" << true;
        QTest::newRow("listed, but never seen") << ""
                                                << ""
                                                << "listed"
                                                << "voter" << true;
    }

    void aRemovalNeedsAMaster()
    {
        QFETCH(const QString, master);
        QFETCH(const QString, id);
        QFETCH(const QString, address);
        QFETCH(const QString, role);
        QFETCH(const bool, isAllowed);
        config::Config proposed = host(kOwn).config();
        proposed.cluster.machines.emplace_back().uri = QUrl(u"ws://listed:3001"_s);
        control::ClusterStatus status;
        status.self = status.nodes.emplace_back().id = u"a"_s;
        if (!master.isEmpty())
            status.master = master;
        status.nodes.emplace_back().id = u"b"_s;
        status.nodes.back().link = u"up"_s;
        status.nodes.back().uri = u"ws://listed:3001"_s;
        status.nodes.emplace_back().id = id;
        status.nodes.back().link = master == u"d" ? u"up"_s : QString();
        status.nodes.back().uri = u"ws://%1:3001"_s.arg(address);
        status.nodes.back().role = role;
        QVERIFY(checkRemovalsHaveMaster(proposed, status));
        status.keepsData = true;
        QCOMPARE(checkRemovalsHaveMaster(proposed, status).has_value(), isAllowed);
        proposed.cluster.election = config::ElectionMode::Etcd;
        QVERIFY(checkRemovalsHaveMaster(proposed, status));
    }

    void aRenewedJoinKeyKeepsTheAdmissions()
    {
        host(kOwn).write(u"config.yml"_s, ScriptedHost::yaml().replace("  id: a\n", ""));
        config::LoadOptions options;
        options.host = config::Host{{}, u"a"_s, {}};
        const config::Loaded loaded = config::loadConfig(host(kOwn).file(), options);
        const auto old = runner::JoinKey::generate();
        const config::MachineEntry gone{u"d"_s, QUrl(u"ws://d:3001"_s), std::nullopt};
        QVERIFY(storeJoinKey(*loaded.config, old, {old, {old.sign(gone, 4).signedText}}));
        const QJsonObject offer = buildConfigValidationRequest(loaded, true).value();
        const auto key = runner::JoinKey::fromText(offer[u"key"_s].toString().toLatin1()).value();
        QVERIFY(key != old);
        const QStringList lines = offer[u"admissions"_s].toVariant().toStringList();
        QCOMPARE(runner::Admissions(key, lines).numberOf(u"d"_s), 4U);
    }

    void otherUsersCannotReadTheSecretAfterwards()
    {
        const QString backup = host(kOwn).file() + u".old"_s;
        host(kOwn).write(u"config.yml.old"_s, "# earlier\n");
        for (const QString &file : {host(kOwn).file(), backup})
            QVERIFY(QFile::setPermissions(file, QFile::permissions(file) | QFile::ReadOther));
        QCOMPARE(apply(), std::nullopt);
        for (const QString &file : {host(kOwn).file(), backup})
            QVERIFY(!QFile::permissions(file).testFlag(QFile::ReadOther));
    }

    void allGetTheFileAndTheKey()
    {
        QCOMPARE(apply(), std::nullopt);
        for (const ScriptedHost &one : *m_hosts) {
            QCOMPARE(one.read(u"config.yml"_s), m_fresh);
            QVERIFY(runner::JoinKey::readFrom(one.config().stateDir));
            QVERIFY(Unfinished::allOf(one.file()).isEmpty());
        }
    }

    void aDryRunCreatesNoKey()
    {
        host(kOwn).write(u"config.yml"_s, ScriptedHost::yaml().replace("  id: a\n", ""));
        config::LoadOptions options;
        options.host = config::Host{{}, u"a"_s, {}};
        const auto before = host(kOwn).files();
        QVERIFY(buildConfigValidationRequest(config::loadConfig(host(kOwn).file(), options))
                    .value()
                    .contains(u"key"_s));
        QCOMPARE(host(kOwn).files(), before);

        host(kOwn).write(u"config.yml"_s, ScriptedHost::yaml());
        const auto all = allFiles();
        QCOMPARE(apply([] { return false; }), std::nullopt);
        QCOMPARE(allFiles(), all);
    }

    void aRefusalRestoresEveryFile()
    {
        host(kFollower).write(u"config.yml.old"_s, "# earlier\n");
        failReloads(kMaster, u"refused"_s);
        const auto before = allFiles();
        QCOMPARE(apply(), ErrorCode::Refused);
        QCOMPARE(allFiles(), before);
    }

    void anEditInPlaceIsTakenOutOfForceButKept()
    {
        ScriptedHost &own = host(kOwn);
        recordRevision(own);
        own.write(u"config.yml"_s, m_fresh);
        QByteArray inForce;
        own.daemon.script[u"reload"_s] = [&](const QCborMap &) {
            inForce = own.read(u"config.yml"_s);
            return QCborMap();
        };
        failReloads(kMaster, u"refused"_s);
        const auto before = allFiles();
        QCOMPARE(apply(), ErrorCode::Refused);
        QCOMPARE(inForce, ScriptedHost::yaml());
        QCOMPARE(allFiles(), before);
    }

    void anotherMachineCannotChooseWhatAnUndoLoads()
    {
        ScriptedHost &own = host(kOwn);
        recordRevision(own);
        own.write(u"config.yml"_s, m_fresh);
        host(kMaster).write(u"config.yml"_s, ScriptedHost::yaml() + "notify: {command: 'true'}\n");
        QByteArray inForce;
        own.daemon.script[u"reload"_s] = [&](const QCborMap &) {
            inForce = own.read(u"config.yml"_s);
            return QCborMap();
        };
        failReloads(kMaster, u"refused"_s);
        QCOMPARE(apply(), ErrorCode::Timeout);
        QCOMPARE(inForce, m_fresh);
    }

    void changedKeysAreCollectedFromTheTargets()
    {
        ConfigApplySession change(host(kOwn).file(), host(kOwn).daemon, nullptr);
        const ConfigValidationResult check = validateConfigOnTargets(
            {{u"a"_s, QUrl(), true,
                [&change](const QJsonObject &q) { return change.handleRequest(q); }}},
            {{u"step"_s, u"check"_s}, {u"config"_s, QString::fromLatin1(m_fresh.toBase64())}});
        QCOMPARE(check.changedConfigKeys, QStringList{u"log.level"_s});
    }

    void anEditWhileItAsksIsNotOverwritten()
    {
        const QByteArray edit = ScriptedHost::yaml() + "# meanwhile\n";
        const auto editAndConfirm = [&] {
            host(kMaster).write(u"config.yml"_s, edit);
            return true;
        };
        QCOMPARE(apply(editAndConfirm), ErrorCode::Refused);
        QCOMPARE(host(kMaster).read(u"config.yml"_s), edit);
        QCOMPARE(host(kFollower).read(u"config.yml"_s), ScriptedHost::yaml());
    }

    void aReloadWithoutAnAnswerIsUnfinished()
    {
        failReloads(kMaster, u"timeout"_s);
        QCOMPARE(apply(), ErrorCode::Timeout);
        QCOMPARE(Unfinished::allOf(host(kOwn).file()).size(), 1);
        host(kMaster).daemon.script.clear();
        QCOMPARE(apply(), std::nullopt);
        QVERIFY(Unfinished::allOf(host(kOwn).file()).isEmpty());
    }

    void anotherCommandOnAnyMachineRefusesIt()
    {
        const Result<CommandLock> lock = CommandLock::acquire(host(kMaster).file());
        QVERIFY(lock);
        QCOMPARE(apply(), ErrorCode::Refused);
        QCOMPARE(host(kFollower).daemon.orders, QStringList());
    }
};

QTEST_GUILESS_MAIN(TestRollout)
#include "tst_rollout.moc"
