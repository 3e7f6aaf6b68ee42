#include "drivers/postgresql/postgresql_provisioning.h"

#include "drivers/contract/system_programs.h"
#include "drivers/postgresql/data_location.h"
#include "drivers/postgresql/local_database.h"
#include "drop_in.h"
#include "reload_drop_in.h"
#include "util/log_categories.h"
#include "util/replace_file.h"

#include <QDir>
#include <QFileInfo>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Makes `systemctl reload postgresql` reach clustd's servers on Debian. All instances share the
/// drop-in, and it does nothing without such a server, so `clustd leave` does not remove it.
void installReloadDropIn()
{
    if (!QFileInfo::exists(u"/usr/bin/pg_ctlcluster"_s))
        return;
    const QString name = u"/systemd/system/postgresql.service.d/clustd.conf"_s;
    const QString path = u"/etc"_s + name;
    if (!QFileInfo::exists(u"/usr/lib"_s + name) && !QFileInfo::exists(path)
        && !(QDir().mkpath(QFileInfo(path).path())
            && replaceFile(path, kReloadDropInText, {.mode = 0644})))
        qCWarning(lcDrivers).noquote()
            << u"cannot write %1, so 'systemctl reload postgresql' has no "
               u"effect; reload the server with pg_ctlcluster"_s.arg(path);
    // This also makes systemd read start.conf again.
    static_cast<void>(systemctl({u"daemon-reload"_s}));
}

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
        installReloadDropIn();
    }

    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        const DataLocation location(
            driver.own.as<PostgresqlSettings>(), context.processScope, driver.name);
        if (const Result<void> checked = location.checkStartWithoutClustd(); !checked)
            return fail(checked.error());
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
