#include "commands/doctor_checks.h"
#include "provisioning/programs.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

QList<Finding> examineUnattendedUpgrades()
{
    const QString settings = provisioning::runProgram(
        {u"apt-config"_s, u"shell"_s, u"reboots"_s, u"Unattended-Upgrade::Automatic-Reboot/b"_s,
            u"at_shutdown"_s, u"Unattended-Upgrade::InstallOnShutdown/b"_s})
                                 .value_or(QString());
    QList<Finding> list;
    if (settings.contains(u"reboots='true'")
        && !provisioning::systemctl({u"is-enabled"_s, u"clustd-patch.timer"_s}))
        list.push_back({u"upgrades"_s, Health::Warning,
            u"unattended upgrades reboot this host without a turn, so several hosts can be down at "
            u"once"_s,
            u"run 'systemctl enable --now clustd-patch.timer' on every host"_s});
    if (settings.contains(u"at_shutdown='true'"))
        list.push_back({u"upgrades"_s, Health::Warning,
            u"unattended upgrades install packages at each shutdown, and nothing tests them"_s,
            u"turn off Unattended-Upgrade::InstallOnShutdown in /etc/apt/apt.conf.d"_s});
    if (provisioning::systemctl({u"is-failed"_s, u"clustd-patch.service"_s}))
        list.push_back({u"upgrades"_s, Health::Warning,
            u"the last run of clustd-patch has failed"_s, u"see 'journalctl -u clustd-patch'"_s});
    return list;
}

} // namespace clustd::daemon
