#include "provisioning/keepalived_restart_policy.h"

#include "config/config_loader.h"
#include "provisioning/membership.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr const char *kKeepalivedStateFileName = "keepalived.state";

/// Returns whether clustd may have stopped keepalived on this host, according to the file
/// `keepalived.state`. A missing file counts as true, because earlier releases stopped keepalived
/// without writing the file.
bool mayHaveStoppedKeepalived(const config::Config &config)
{
    return runner::readStateFile(config.stateDir, kKeepalivedStateFileName) != "untouched";
}

} // namespace

KeepalivedRestartPolicy KeepalivedRestartPolicy::loadForThisHost(const QString &file)
{
    return {config::otherInstanceConfigs(file), kKeepalivedConfigDirectory};
}

KeepalivedRestartPolicy::KeepalivedRestartPolicy(
    std::vector<config::Config> others, QString directory)
    : m_otherInstanceConfigs(std::move(others))
    , m_keepalivedConfigDirectory(std::move(directory))
{
}

Result<void> KeepalivedRestartPolicy::recordWhetherKeepalivedStopped(
    const config::Config &config, bool hasEnded) const
{
    // Record "ended" if this clustd instance has stopped keepalived, or if another instance on this
    // host may have. Whichever instance leaves last needs that record to restart keepalived.
    const bool isEnded = hasEnded
        || std::any_of(m_otherInstanceConfigs.begin(), m_otherInstanceConfigs.end(),
            [this](const auto &other) {
                return !addressOfKeepalived(other, m_keepalivedConfigDirectory).isEmpty()
                    && mayHaveStoppedKeepalived(other);
            });
    return writeStateFile(config, kKeepalivedStateFileName, isEnded ? "ended\n" : "untouched\n");
}

KeepalivedRestartPolicy::RestartDecision KeepalivedRestartPolicy::decideWhetherToRestart(
    const config::Config &config) const
{
    const QString address = addressOfKeepalived(config, m_keepalivedConfigDirectory);
    if (address.isEmpty())
        return {};
    if (const QString other = findVirtualIpOfOtherInstance(); !other.isEmpty())
        return {false,
            u"keepalived is not started for %1, because it would also claim %2, which another "
            u"instance of clustd manages"_s.arg(address, other)};
    if (!mayHaveStoppedKeepalived(config))
        return {false,
            u"keepalived is not started, because clustd did not stop it here. To let it move %1 "
            u"again, run 'systemctl enable --now keepalived' afterwards"_s.arg(address)};
    return {true, u"keepalived is enabled and started here, and moves %1 again"_s.arg(address)};
}

QString KeepalivedRestartPolicy::findVirtualIpOfOtherInstance() const
{
    for (const config::Config &other : m_otherInstanceConfigs) {
        if (QString address = addressOfKeepalived(other, m_keepalivedConfigDirectory);
            !address.isEmpty())
            return address;
    }
    return {};
}

} // namespace clustd::provisioning
