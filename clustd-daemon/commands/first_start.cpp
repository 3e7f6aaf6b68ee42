#include "commands/first_start.h"

#include "commands/doctor_checks.h"
#include "commands/system_unit.h"
#include "output.h"
#include "runner/control_socket.h"

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

bool isReadyToStart(const config::Config &config)
{
    const bool isRunning = ControlSocket::find(config).has_value();
    bool isReady = true;
    for (const Finding &one : QList{examinePort(config, isRunning)} + examineDrivers(config)) {
        if (one.health == Health::Ok)
            continue;
        isReady = isReady && one.health != Health::Fault;
        printNote(one.remedy.isEmpty() ? factOf(one) : factOf(one) + u"; "_s + one.remedy);
    }
    return isReady;
}

Result<bool> startClustd(
    const Arguments &arguments, const NewConfigFile &file, const config::Config &config)
{
    const std::optional<config::Instance> instance = file.instance();
    if (arguments.isSet(u"no-start"_s) || !instance || !hasSystemUnit(*instance))
        return false;
    const auto has = [&config](const QString &type) {
        return std::any_of(config.drivers.begin(), config.drivers.end(),
            [&type](const auto &driver) { return driver.type->name() == type; });
    };
    Result<void> permitted;
    if (has(u"vip"_s))
        permitted = permitAddresses(*instance);
    if (permitted && has(u"postgresql"_s))
        permitted = permitDatabases(*instance);
    if (permitted && has(u"container"_s))
        permitted = permitContainers(*instance);
    if (!permitted)
        return fail(permitted.error());
    if (const Result<void> started = startSystemUnit(*instance); !started)
        return fail(started.error());
    return true;
}

QString startCommand(const NewConfigFile &file)
{
    const std::optional<config::Instance> instance = file.instance();
    return instance ? u"clustd%1 run"_s.arg(instance->option())
                    : u"clustd run --config "_s + file.path();
}

} // namespace clustd::daemon
