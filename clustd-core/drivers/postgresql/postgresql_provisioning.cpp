#include "drivers/postgresql/postgresql_provisioning.h"

#include "drivers/postgresql/local_database.h"
#include "drop_in.h"

#include <QDir>
#include <QFileInfo>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

class PostgresqlProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] std::optional<InitOption> initCommandOption() const override
    {
        return InitOption{.name = u"postgresql"_s,
            .description
            = u"The PostgreSQL cluster to manage: its name in pg_lsclusters, e.g. 15/main, or "
              u"its data directory. The other machines become replicas."_s,
            .valueName = u"CLUSTER"_s,
            .serviceKindLabel = u"PostgreSQL cluster"_s,
            .driverName = u"db"_s,
            .startOrder = InitOption::StartOrder::First,
            .takeoverEffect = u"restarts once, for about 2 s"_s};
    }

    [[nodiscard]] bool isValidInitOptionValue(const QString &word) const override
    {
        return !word.startsWith(u'/') || QFileInfo::exists(word + u"/PG_VERSION"_s);
    }

    [[nodiscard]] QString driverConfigYaml(const QString &value) const override
    {
        return u"    %1: %2\n"_s.arg(
            value.startsWith(u'/') ? u"data_dir"_s : u"cluster"_s, yamlQuoted(value));
    }

    [[nodiscard]] bool runsServiceNamedByInitOption(
        const DriverConfig &driver, const QString &value) const override
    {
        return LocalDatabase(driver).name() == QDir::cleanPath(value);
    }

    [[nodiscard]] std::unique_ptr<LocalData> createLocalDataAccess(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<LocalDatabase>(driver, scope);
    }

    [[nodiscard]] std::optional<SystemdDropIn> systemdDropIn() const override
    {
        return SystemdDropIn{QString::fromLatin1(kDropInSource), kDropInText,
            {u"cap_dac_override"_s, u"cap_chown"_s}};
    }

    void cleanUpAfterAdoptingService(const DriverConfig &driver) const override
    {
        LocalDatabase(driver).resetFailedSystemdUnit();
    }

    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext & /*context*/) const override
    {
        if (const Result<void> done = LocalDatabase(driver).returnControlToSystemd(); !done)
            return fail(done.error());
        return u"runs as a primary, started by the system"_s;
    }

    [[nodiscard]] Result<void> verifyServiceStillReachable(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        return LocalDatabase(driver).waitUntilAcceptingConnections(context.serviceAddress);
    }
};

} // namespace

const TypeProvisioning &postgresqlProvisioning()
{
    static const PostgresqlProvisioning hooks;
    return hooks;
}

} // namespace clustd::drivers
