// Does provisioning reach a driver type through its hooks alone, even a type that it has never
// heard of?

#include "drivers/contract/driver.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/give_back.h"
#include "provisioning/join_notes.h"
#include "unit/provisioning/scripted_host.h"

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;

namespace {

class LedgerData final : public drivers::LocalData
{
public:
    explicit LedgerData(QStringList &calls)
        : m_calls(calls)
    {
    }

    [[nodiscard]] QString name() const override { return u"the ledger"_s; }
    [[nodiscard]] quint16 port() const override { return 7000; }
    [[nodiscard]] bool hasUserData() const override { return false; }
    Result<void> setReplacementRequested(bool isRequested) const override
    {
        m_calls += isRequested ? u"replace"_s : u"keep"_s;
        return {};
    }

private:
    QStringList &m_calls;
};

/// A driver type that keeps data, and records the calls of its hooks.
class LedgerType final : public drivers::DriverType, public drivers::TypeProvisioning
{
public:
    [[nodiscard]] QString name() const override { return u"ledger"_s; }
    [[nodiscard]] QString summary() const override { return {}; }
    [[nodiscard]] QList<drivers::KeyText> keys() const override { return {}; }
    [[nodiscard]] drivers::Settings read(const yaml::Section &, yaml::Reading &) const override
    {
        return {};
    }
    [[nodiscard]] QString describe(const drivers::DriverConfig &driver) const override
    {
        return driver.name;
    }
    [[nodiscard]] std::unique_ptr<drivers::Driver> make(
        const drivers::DriverConfig &, const drivers::ProcessScope &) const override
    {
        return nullptr;
    }
    [[nodiscard]] bool addFence(guard::FencePlan &, const drivers::DriverConfig &,
        const drivers::ProcessScope &, const drivers::Activation &) const override
    {
        return true;
    }
    [[nodiscard]] const drivers::TypeProvisioning &provisioning() const override { return *this; }

    [[nodiscard]] std::unique_ptr<drivers::LocalData> createLocalDataAccess(
        const drivers::DriverConfig &, const drivers::ProcessScope &) const override
    {
        return std::make_unique<LedgerData>(calls);
    }
    [[nodiscard]] Result<QString> handServiceBackToOs(
        const drivers::DriverConfig &driver, const drivers::HandBackContext &) const override
    {
        calls += u"hand back "_s + driver.name;
        return u"is handed back"_s;
    }
    [[nodiscard]] Result<void> verifyServiceStillReachable(
        const drivers::DriverConfig &driver, const drivers::HandBackContext &context) const override
    {
        calls += u"verify %1 at %2"_s.arg(driver.name, context.serviceAddress);
        if (driver.name == u"broken")
            return fail(ErrorCode::System, {}, u"no answer"_s);
        return {};
    }

    [[nodiscard]] config::Config configWith(
        const ScriptedHost &host, const QStringList &names) const
    {
        config::Config config = host.config();
        for (const QString &driverName : names) {
            drivers::DriverConfig &driver = config.drivers.emplace_back();
            driver.name = driverName;
            driver.type = this;
        }
        return config;
    }

    mutable QStringList calls;
};

} // namespace

class TestDriverHooks : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void servicesAreVerifiedAfterAllAreHandedBack()
    {
        const ScriptedHost host;
        const LedgerType type;
        config::Config config = type.configWith(host, {u"books"_s, u"broken"_s, u"spare"_s});
        config.drivers.back().runOn = drivers::RunOn::Others;
        QStringList reports;
        QVERIFY(!returnServicesToOs(config, [&reports](const QString &text) { reports += text; }));
        QCOMPARE(type.calls.join(u", "_s),
            u"hand back books, hand back broken, verify books at 127.0.0.1, verify broken at 127.0.0.1"_s);
        QCOMPARE(reports.join(u", "_s),
            u"books is handed back, broken does NOT work: no answer, spare stays stopped"_s);
    }

    void anInvitationReportsEmptyDataExceptOnAWitness()
    {
        const ScriptedHost host;
        const LedgerType type;
        config::Config config = type.configWith(host, {u"books"_s});
        QVERIFY(JoinNotes::ofThisHost(config).isDatabaseEmpty);
        config.cluster.role = election::MachineRole::Witness;
        QVERIFY(!JoinNotes::ofThisHost(config).isDatabaseEmpty);
    }

    void forgettingTheClusterCancelsAReplacement()
    {
        const ScriptedHost host;
        const LedgerType type;
        host.storeVoters({"a", "b", "c"});
        QVERIFY(removeClusterState(type.configWith(host, {u"books"_s})));
        QCOMPARE(type.calls, QStringList{u"keep"_s});
    }

    void initOptionsComeInStartOrder()
    {
        QStringList names;
        for (const TypeOption &option : typeOptions())
            names += option.name;
        QVERIFY(names.contains(u"postgresql"_s));
        QVERIFY(names.indexOf(u"postgresql"_s) < names.indexOf(u"compose"_s));
        QCOMPARE(names.removeDuplicates(), 0);
    }
};

QTEST_GUILESS_MAIN(TestDriverHooks)
#include "tst_driver_hooks.moc"
