#include "drivers/processes/fence_command.h"

#include "drivers/contract/mount_provider.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/driver_cgroup.h"
#include "guard/mount_users.h"

#include <string>
#include <vector>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

bool addCgroup(guard::FencePlan &plan, const DriverConfig &driver, const ProcessScope &scope)
{
    if (!scope.usesCgroups)
        return true;
    const QByteArray path = DriverCgroup(scope.cgroupName(driver.name)).path();
    return path.isEmpty() || plan.killCgroup(path.toStdString());
}

std::vector<std::string> mountToFree(const DriverConfig &driver)
{
    const QString path = providedMount(driver);
    if (path.isEmpty())
        return {};
    return {std::string(guard::kFenceMountEntry) + path.toStdString()};
}

bool addFenceCommand(guard::FencePlan &plan, const DriverConfig &driver, const Command &stop,
    const Environment &env, const std::optional<Account> &account, const ProcessScope &scope,
    const Activation &activation, bool isRequired)
{
    std::vector<std::string> argv;
    if (account && account->uid != 0)
        argv = {"/usr/bin/prlimit", "--rtprio=0"};
    if (account) {
        QStringList groups;
        for (const gid_t group : account->groups)
            groups += QString::number(group);
        for (const QString &word : {u"/usr/bin/setpriv"_s, u"--reuid=%1"_s.arg(account->uid),
                 u"--regid=%1"_s.arg(account->gid), u"--groups=%1"_s.arg(groups.join(u','))})
            argv.push_back(word.toStdString());
    }
    for (const QString &word : stop.argv)
        argv.push_back(word.toLocal8Bit().toStdString());
    Activation fenced = activation;
    fenced.reason = u"the daemon is dead or did not renew its lease in time"_s;
    std::vector<std::string> environment = mountToFree(driver);
    if (account) {
        for (const QByteArray &entry : account->environment())
            environment.push_back(entry.toStdString());
    }
    for (const QByteArray &entry :
        commandEnvironment(scope, driver.name, env, "fence", fenced, driver.timeouts.stop)) {
        if (!entry.startsWith("CLUSTD_DEADLINE_MS="))
            environment.push_back(entry.toStdString());
    }
    const std::string name = driver.name.toStdString();
    return plan.run({.name = name,
        .argv = argv,
        .env = environment,
        .timeout = driver.timeouts.stop,
        .isRequired = isRequired});
}

} // namespace clustd::drivers
