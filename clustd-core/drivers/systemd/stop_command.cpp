#include "drivers/systemd/stop_command.h"

#include "drivers/processes/fence_command.h"
#include "drivers/systemd/unit_names.h"

#include <string>
#include <vector>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

UnitsToStop unitsToStop(const QString &unit, bool isOfUser)
{
    return {unitsOf(unit), orderingSlice(unit), isOfUser, {},
        isMountUnit(unit) ? EndsBy::ItsStop : EndsBy::Either};
}

Command stopCommand(const UnitsToStop &units)
{
    // 5: it is not loaded, so nothing of it runs.
    QString text = uR"sh(ctl --no-block --job-mode=ignore-dependencies stop '%1' 2>/dev/null &
ctl stop "$@" || [ $? = 5 ] || exit
)sh"_s.arg(units.orderingSlice);
    // As UnitState::hasFailedToStop(). A mount that has failed is none any more.
    if (units.endsBy == EndsBy::ItsStop && !isMountUnit(units.units.first()))
        text += uR"sh(for unit; do
    eval "$(ctl show -p ActiveState,ActiveEnterTimestampMonotonic,InactiveExitTimestampMonotonic "$unit")"
    if [ "$ActiveState" = failed ] && [ "$ActiveEnterTimestampMonotonic" -ge "$InactiveExitTimestampMonotonic" ]; then
        echo "$unit has not stopped: its ExecStop= failed; undo what it had set up, then run 'systemctl reset-failed $unit'" >&2
        exit 1
    fi
done)sh"_s;
    const QString ctl = u"ctl() { systemctl --no-ask-password --quiet%1 \"$@\"; }\n"_s.arg(
        units.isOfUser ? u" --user"_s : QString());
    return {QStringList{u"/bin/sh"_s, u"-c"_s, ctl + text, u"sh"_s} + units.units};
}

bool addUnitFence(guard::FencePlan &plan, const DriverConfig &driver, const UnitsToStop &units)
{
    std::vector<std::string> names;
    for (const QString &unit : units.units)
        names.push_back(unit.toStdString());
    std::vector<std::string> groups;
    for (const QByteArray &group : units.groups)
        groups.push_back(group.toStdString());
    if (units.endsBy == EndsBy::Kill
        && plan.stopUnits({driver.name.toStdString(), names, groups, units.isOfUser,
            units.cleanUpSince, units.mainProcess}))
        return true;
    for (const std::string &group : groups) {
        if (units.endsBy != EndsBy::ItsStop && !plan.killCgroup(group))
            return false;
    }
    std::vector<std::string> argv;
    for (const QString &word : stopCommand(units).argv)
        argv.push_back(word.toStdString());
    std::vector<std::string> env = mountToFree(driver);
    if (units.isOfUser && !qEnvironmentVariableIsSet("XDG_RUNTIME_DIR"))
        env.push_back("XDG_RUNTIME_DIR=/run/user/" + std::to_string(::geteuid()));
    return plan.run({.name = driver.name.toStdString(),
        .argv = argv,
        .env = env,
        .timeout = driver.timeouts.stop,
        .isRequired = true});
}

} // namespace clustd::drivers
