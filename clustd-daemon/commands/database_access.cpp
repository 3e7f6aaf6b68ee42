#include "commands/database_access.h"

#include "output.h"
#include "provisioning/driver_checks.h"
#include "provisioning/driver_hooks.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

QList<QCommandLineOption> databaseAccessOptions()
{
    return {{QString(drivers::kListenOnAllOption),
                u"Let the database listen on all addresses, although its listen_addresses "
                u"excludes some."_s},
        {QString(drivers::kActivateTlsRulesOption),
            u"Turn the database's TLS on, although that changes which hostssl and hostnossl "
            u"rules of pg_hba.conf match."_s}};
}

void keepDatabaseAddresses(
    NewCluster &cluster, const config::Config &config, const Arguments &arguments)
{
    if (arguments.isSet(drivers::kListenOnAllOption))
        return;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const drivers::TypeProvisioning &hooks = driver.type->provisioning();
        const std::optional<drivers::InitOption> option = hooks.initCommandOption();
        if (const auto data = hooks.createLocalDataAccess(driver, {}); data && option)
            cluster.detectedKeys[option->name] += data->configYamlKeepingAddresses();
    }
}

Result<void> reviewDatabaseAccess(const config::Config &config, const ClusterDatabase &cluster,
    const Arguments &arguments, Questions &questions)
{
    const auto database = managedDataOf(config);
    if (!database)
        return {};
    // With --no-start, the user can still correct the configuration.
    const bool toleratesFaults = arguments.isSet(u"no-start"_s);
    QList<Error> obstacles;
    QStringList notes;
    for (const Finding &one :
        examineDatabaseExposure(config, cluster.peers, cluster.isNewCluster)) {
        if (one.health == Health::Fault && !toleratesFaults)
            obstacles += Error{ErrorCode::Refused, {}, one.what, one.remedy};
        else
            notes += (one.health == Health::Ok ? QString() : u"warning: "_s) + one.what
                + (one.remedy.isEmpty() ? QString() : u"; "_s + one.remedy);
    }
    for (const drivers::AccessChange &change : database->findAccessChanges(cluster.accessRules)) {
        const QString what = database->name() + u": "_s + change.what;
        if (!arguments.isSet(change.consentOption)
            && !(obstacles.isEmpty() && questions.askYesOrNo(what + u". Accept that?"_s, false)))
            obstacles += Error{
                ErrorCode::Refused, {}, what, u"to accept that, add --"_s + change.consentOption};
    }
    if (obstacles.isEmpty()) {
        for (const QString &note : std::as_const(notes))
            printNote(note);
        return {};
    }
    const Error last = obstacles.takeLast();
    for (const Error &obstacle : std::as_const(obstacles))
        printNote(obstacle.text());
    return fail(last);
}

} // namespace clustd::daemon
