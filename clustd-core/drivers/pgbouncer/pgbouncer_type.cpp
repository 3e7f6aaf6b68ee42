#include "drivers/contract/builtin_types.h"
#include "drivers/contract/virtual_ip_user.h"
#include "drivers/network/helper_program.h"
#include "drivers/pgbouncer/pgbouncer_driver.h"
#include "drivers/pgbouncer/pgbouncer_provisioning.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

#include <utility>

#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// How long open transactions may continue after PAUSE, by default.
constexpr Duration kDefaultPauseTimeout = 1s;

class PgbouncerType final : public DriverType, public UsesVirtualIps
{
public:
    [[nodiscard]] QString name() const override { return u"pgbouncer"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"pauses PgBouncer's clients while the master changes"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"poolers"_s, u"list of `host=... port=6432 user=...`"_s, u"required"_s,
                    u"the connection parameters for the admin console of each PgBouncer"_s},
            {u"databases"_s, u"list of names"_s, u"all"_s,
                u"the databases to pause, by the names that clients use"_s},
            {u"user"_s, u"name or number"_s, u"postgres, if it exists"_s,
                u"the local account that connects; its `~/.pgpass` holds the password"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        PgbouncerSettings settings;
        const std::vector<yaml::YamlNode> elements = section.list(u"poolers"_s);
        for (std::size_t i = 0; i < elements.size(); ++i) {
            const QString path = u"%1[%2]"_s.arg(section.path(u"poolers"_s)).arg(i);
            const auto text = yaml::elementText(elements[i], path,
                u"a string such as host=10.0.0.5 port=6432 user=clustd"_s, reading);
            if (text && !text->contains(u'='))
                reading.findings.fault(
                    {elements[i].line, path, u"'%1' is not a connection string"_s.arg(*text),
                        u"write it as host=10.0.0.5 port=6432 user=clustd"_s});
            else if (text)
                settings.connectionStrings += text->trimmed();
            static const QRegularExpression password(u"(^| )(ssl)?password *="_s);
            if (text && text->contains(password))
                reading.findings.warn({elements[i].line, path,
                    u"has a password, which every user of this machine can read in 'ps'"_s,
                    u"move the password to ~/.pgpass of the user that connects"_s});
        }
        if (elements.empty() && !section.isInDoubt(u"poolers"_s))
            section.fault(u"poolers"_s, u"is missing"_s,
                u"list them as [host=10.0.0.5 port=6432 user=clustd]"_s);
        settings.databasesToPause = readDatabases(section, reading);
        settings.psqlAccount = readAccount(section);
        if (!settings.psqlAccount && ::geteuid() == 0) {
            const bool hasPasswords = qEnvironmentVariableIsSet("PGPASSFILE")
                || QFileInfo::exists(QDir::homePath() + u"/.pgpass"_s);
            if (const Result<Account> usual = findAccount(u"postgres"_s, {}))
                settings.psqlAccount = *usual;
            // There is no `postgres` account. If root has no password file, run psql as an
            // unprivileged user. Otherwise psql stays root, so that it can read that file.
            else if (!hasPasswords)
                settings.psqlAccount = helperAccount();
        }
        settings.psqlPath = findNewestPsql();
        return Settings(settings);
    }

    [[nodiscard]] Settings withVirtualIps(
        const Settings &own, const QStringList &virtualIps) const override
    {
        PgbouncerSettings settings = own.as<PgbouncerSettings>();
        settings.virtualIps = virtualIps;
        return Settings(settings);
    }

    /// Returns the defaults for this driver type. Failures are ignored by default, because a
    /// PgBouncer that is down must not cause a failover of the database.
    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        Advice advice;
        advice.onFailure = OnFailure::Ignore;
        advice.timeouts.stop = kDefaultPauseTimeout;
        advice.suspends = true;
        return advice;
    }

    [[nodiscard]] bool hasProcesses() const override { return false; }
    [[nodiscard]] QString suspensionObstacle(const Settings & /*own*/) const override { return {}; }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        return poolerHostAndPort(driver.own.as<PgbouncerSettings>().connectionStrings.value(0));
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope & /*scope*/) const override
    {
        if (QFileInfo(driver.own.as<PgbouncerSettings>().psqlPath).isExecutable())
            return {};
        return {{u"driver"_s, Health::Fault, driver.name + u": psql is missing"_s,
            u"run 'apt-get install postgresql-client'"_s}};
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return pgbouncerProvisioning();
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<PgbouncerDriver>(driver, scope);
    }

    /// This driver needs no fencing, because it holds no resource that could cause a split brain.
    [[nodiscard]] bool addFence(guard::FencePlan & /*plan*/, const DriverConfig & /*driver*/,
        const ProcessScope & /*scope*/, const Activation & /*activation*/) const override
    {
        return true;
    }

private:
    static QStringList readDatabases(const yaml::Section &section, yaml::Reading &reading)
    {
        QStringList names;
        const std::vector<yaml::YamlNode> elements = section.list(u"databases"_s);
        for (std::size_t i = 0; i < elements.size(); ++i) {
            const QString path = u"%1[%2]"_s.arg(section.path(u"databases"_s)).arg(i);
            const auto name = yaml::elementText(elements[i], path, u"a database name"_s, reading);
            if (name
                && (name->isEmpty() || name->contains(u'"') || *name == u"*"
                    || *name == u"pgbouncer"))
                reading.findings.fault({elements[i].line, path,
                    u"'%1' is not a database that PgBouncer can pause"_s.arg(*name),
                    u"use the name that clients use, or omit 'databases' to pause all"_s});
            else if (name)
                names += *name;
        }
        return names;
    }

    /// Returns the path of the newest installed psql. Calling it directly avoids Debian's wrapper
    /// script, which takes a tenth of a second to start.
    static QString findNewestPsql()
    {
        int newest = 0;
        for (const QString &name : QDir(u"/usr/lib/postgresql"_s).entryList(QDir::Dirs))
            newest = std::max(newest, name.toInt());
        const QString path = u"/usr/lib/postgresql/%1/bin/psql"_s.arg(newest);
        return QFileInfo::exists(path) ? path : u"/usr/bin/psql"_s;
    }
};

} // namespace

const DriverType *pgbouncerType()
{
    static const PgbouncerType type;
    return &type;
}

} // namespace clustd::drivers
