#include "commands/if_needed.h"

#include "commands/provisioning_support.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/membership.h"

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

ExitCode reportSuccess(
    const QString &text, bool isChanged, const Arguments &arguments, QJsonObject reply)
{
    if (!arguments.isJson()) {
        printOut(text + u'\n');
        return ExitCode::Done;
    }
    printNote(text);
    reply.insert(u"schema"_s, control::kSchema);
    reply.insert(u"ok"_s, true);
    reply.insert(u"changed"_s, isChanged);
    printJson(reply);
    return ExitCode::Done;
}

} // namespace

QCommandLineOption ifNeededOption()
{
    return {u"if-needed"_s,
        u"If everything is already as requested, change nothing and exit with 0."_s};
}

ExitCode reportUnchanged(const QString &fact, const Arguments &arguments, QJsonObject reply)
{
    return reportSuccess(u"already as requested: "_s + fact, false, arguments, std::move(reply));
}

bool isMembershipUnfinished(const QString &file)
{
    return std::ranges::any_of(Unfinished::allOf(file),
        [](const Unfinished &record) { return record.kind() != Unfinished::Kind::Apply; });
}

QStringList membershipDifferences(const config::Loaded &loaded)
{
    if (!loaded.isOfOthers && hasLeftCluster(loaded.asFarAsRead))
        return {u"this machine has left that cluster"_s};
    if (!loaded.config)
        return {u"the file has an error (%1)"_s.arg(loaded.faultText().section(u'\n', 0, 0))};
    return {};
}

ExitCode reportDifferences(
    const QStringList &differences, const QString &file, const Arguments &arguments)
{
    return report({ErrorCode::Refused, file,
                      u"exists already, but is not as requested: %1. Nothing was changed"_s.arg(
                          differences.join(u"; "_s)),
                      u"correct the command, edit the file and run 'clustd apply', or take this "
                      u"machine out with 'clustd leave' first"_s},
        arguments);
}

ExitCode confirmMember(
    const config::Config &config, FirstStart &start, const Arguments &arguments, QJsonObject reply)
{
    const QString id = QString::fromStdString(config.cluster.id.value());
    const QString fact = u"this machine is a member of the cluster as "_s + id;
    const bool isRunning = OwnDaemonAccess(config).isRunning();
    reply.insert(u"id"_s, id);
    reply.insert(u"file"_s, config.file);
    reply.insert(u"started"_s, isRunning || start.startsClustd());
    if (isRunning)
        return reportUnchanged(fact + u", and clustd is running"_s, arguments, std::move(reply));
    if (!start.startsClustd())
        return reportUnchanged(u"%1. Now start clustd here: %2"_s.arg(fact, start.startCommand()),
            arguments, std::move(reply));

    // Check the host before starting clustd. Refuse if the service's systemd units are still
    // enabled, as they can be after a set-up with --no-start. systemd would then start the service
    // at boot, even on a machine that is not master.
    const bool isReady = start.look(config, false, FirstStart::PortSource::OwnFile);
    if (!isReady || start.hasUngatedEnabledUnit() || start.replacesKeepalived())
        return report({ErrorCode::Refused, {}, fact + u", but clustd is stopped and cannot start"_s,
                          u"'clustd%1 doctor' says why"_s.arg(start.instanceOption())},
            arguments);
    const DeferredSignals deferred;
    if (const Result<void> started = start.setup().startClustdAfterSetup(config); !started)
        return report(started.error(), arguments);
    return reportSuccess(
        fact + u"; clustd was stopped and has been started"_s, true, arguments, std::move(reply));
}

} // namespace clustd::daemon
