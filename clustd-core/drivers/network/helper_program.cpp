#include "drivers/network/helper_program.h"

#include "drivers/processes/command_environment.h"
#include "drivers/processes/driver_processes.h"
#include "util/capability.h"

#include <QStandardPaths>

#include <algorithm>
#include <array>

#include <linux/capability.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// All that a helper gets of the daemon's environment: how to find programs, proxies and
/// certificates.
constexpr std::array kPassedOn{"PATH", "http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy",
    "ALL_PROXY", "no_proxy", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR"};

} // namespace

bool isHelperUserToBeHad()
{
    return ::geteuid() == 0 && hasCapability(CAP_SETUID) && hasCapability(CAP_SETGID);
}

std::optional<Account> helperAccount()
{
    if (!isHelperUserToBeHad())
        return std::nullopt;
    return Account{u"%1"_s.arg(kHelperUser), kHelperUser, kHelperUser, {kHelperUser}, "/", {}};
}

ChildSpec helperSpec(const QByteArray &mark, const QStringList &argv)
{
    ChildSpec spec;
    spec.argv = argv;
    for (const QByteArray &entry : inheritedEnvironment()) {
        const QByteArray name = entry.left(entry.indexOf('='));
        if (std::any_of(kPassedOn.begin(), kPassedOn.end(),
                [&name](const char *passed) { return name == passed; }))
            spec.environment += entry;
    }
    spec.environment += "LC_ALL=C.UTF-8";
    spec.environment += QByteArray(DriverProcesses::kMarkName) + '=' + mark;
    spec.folder = "/";
    spec.isPowerless = true;
    spec.account = helperAccount();
    return spec;
}

Finding examineHelper(const QString &driver, const QString &program, const QString &package)
{
    if (!QStandardPaths::findExecutable(program).isEmpty())
        return {u"driver"_s, Health::Ok, u"%1: %2 is installed"_s.arg(driver, program), {}};
    return Finding::faultOf(driver, u"the program %1 is missing"_s.arg(program),
        u"run 'apt-get install %1'"_s.arg(package));
}

} // namespace clustd::drivers
