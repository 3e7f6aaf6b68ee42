#include "drivers/postgresql/setup/postgresql_provisioning.h"

#include "drivers/contract/system_programs.h"
#include "drivers/contract/unit_replacement.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/files/data_location.h"
#include "drivers/postgresql/server/server_units.h"
#include "drivers/postgresql/server/standalone_server.h"
#include "drivers/postgresql/setup/listen_addresses.h"
#include "drivers/postgresql/setup/local_database.h"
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

/// Disables the role `clustd` in a server that was handed back, and returns a sentence to append
/// to the report. A failure does not fail the command, because the database itself works.
QString disableRoleAndDescribe(const StandaloneServer &server)
{
    const Result<void> disabled = server.disableClustdRole();
    return disabled
        ? u". The role clustd can no longer log in"_s
        : u". WARNING: the role clustd could not be disabled (%1); run 'ALTER ROLE clustd NOLOGIN' on the primary"_s
              .arg(disabled.error().what);
}

class PostgresqlProvisioning final : public TypeProvisioning, public ReplacesSystemdUnit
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
                   value.startsWith(u'/') ? u"data_dir"_s : u"cluster"_s, yamlQuoted(value))
            + u"    # Each commit costs a round trip to a replica. With false, a failover can lose "
              u"commits.\n"
              u"    synchronous: true\n"
              u"    # Replication is encrypted, and authenticated at both ends.\n"
              u"    connection: sslmode=require channel_binding=require\n"_s;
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
        return SystemdDropIn{.pathInClustdRepository = QString::fromLatin1(kDropInSource),
            .content = kDropInText,
            .requiredCapabilities = {u"cap_dac_override"_s, u"cap_chown"_s},
            .isAlwaysNeeded = true,
            .outdatedChecksums
            = {"ec1de3a839fa740f776078a599d24541a2d6fcb5552cbdb685172483c6c9feab",
                "e92995baa2e710710bf4222bcab0e64c5f77fbae363c58cc1767c566724387a5",
                "07f2f5b12e27ed67dffa680ab644f16366c66b26aa8857b73c70f7747765410b"}};
    }

    [[nodiscard]] Result<void> claimUnit(const DriverConfig &driver) const override
    {
        return ServerUnits(driver.own.as<PostgresqlSettings>()).claim();
    }

    void releaseUnit(const DriverConfig &driver) const override
    {
        ServerUnits(driver.own.as<PostgresqlSettings>()).release();
    }

    void cleanUpAfterAdoptingService(const DriverConfig &driver) const override
    {
        StandaloneServer(driver).resetFailedSystemdUnit();
        installReloadDropIn();
    }

    [[nodiscard]] QJsonObject captureServiceState(const DriverConfig &driver) const override
    {
        return StandaloneServer(driver).captureState();
    }

    [[nodiscard]] Result<QString> restoreServiceState(const DriverConfig &driver,
        const QJsonObject &state, const HandBackContext & /*context*/) const override
    {
        const StandaloneServer server(driver);
        Result<QString> restored = server.restoreState(state);
        // If pg_hba.conf has no trace of clustd, it has never started the server or created its
        // role.
        if (restored && state[u"running"_s].toBool()
            && LocalDatabase(driver).rejectClusterLogin().value_or(true))
            *restored += disableRoleAndDescribe(server);
        return restored;
    }

    [[nodiscard]] QString handBackEffect(const DriverConfig &driver) const override
    {
        return StandaloneServer(driver).hasSystemdUnit()
            ? u"is stopped and started once, which ends all sessions"_s
            : u"is stopped and then started with pg_ctl, which ends all sessions. It has no systemd unit, so it will NOT start at boot"_s;
    }

    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        const DataLocation location(
            driver.own.as<PostgresqlSettings>(), context.processScope, driver.name);
        if (const Result<void> checked = location.checkStartWithoutClustd(); !checked)
            return fail(checked.error());
        const auto &settings = driver.own.as<PostgresqlSettings>();
        const bool getsCertificate
            = needsSelfSignedCertificate(settings, readServerConfig(settings));
        const StandaloneServer server(driver);
        if (const Result<void> done = server.startAsPrimary(); !done)
            return fail(done.error());
        QString text = server.hasSystemdUnit()
            ? u"runs as a primary, started by the system"_s
            : u"runs as a primary until the next boot: give it a systemd unit"_s;
        if (listenAddressesUnderClustd(settings) == u"*")
            text += u". It still listens on all addresses"_s;
        if (getsCertificate)
            text += u". postgresql.auto.conf keeps TLS on, with a self-signed certificate"_s;
        return text + disableRoleAndDescribe(server);
    }

    [[nodiscard]] Result<void> verifyServiceStillReachable(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        return StandaloneServer(driver).waitUntilAcceptingConnections(context.serviceAddress);
    }
};

} // namespace

const TypeProvisioning &postgresqlProvisioning()
{
    static const PostgresqlProvisioning hooks;
    return hooks;
}

} // namespace clustd::drivers
