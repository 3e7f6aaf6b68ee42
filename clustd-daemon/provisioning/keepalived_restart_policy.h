#pragma once

#include "provisioning/keepalived.h"

namespace clustd::provisioning {

/// Decides whether to start keepalived again when a cluster is dissolved. One keepalived process
/// manages all virtual IPs of the host, so the decision must consider every clustd instance here.
///
/// Thread: main; blocks.
class KeepalivedRestartPolicy
{
public:
    struct RestartDecision
    {
        bool shouldStartKeepalived = false;
        /// Tells the user that keepalived is started, or why it is not. Empty if keepalived is not
        /// configured for any of this cluster's virtual IPs.
        QString explanation = {};
    };

    /// Creates the policy from the configurations of the other clustd instances on this host.
    /// @param file The configuration file of this clustd instance.
    [[nodiscard]] static KeepalivedRestartPolicy loadForThisHost(const QString &file);
    /// @param others The configurations of the other clustd instances on this host.
    /// @param directory The directory that contains keepalived's configuration files.
    KeepalivedRestartPolicy(std::vector<config::Config> others, QString directory);

    /// Stores whether `init` or `join` has stopped keepalived. Errors: System.
    [[nodiscard]] Result<void> recordWhetherKeepalivedStopped(
        const config::Config &config, bool hasEnded) const;
    [[nodiscard]] RestartDecision decideWhetherToRestart(const config::Config &config) const;
    /// Returns an address in keepalived's files that another clustd instance manages, or an empty
    /// string.
    [[nodiscard]] QString findVirtualIpOfOtherInstance() const;

private:
    const std::vector<config::Config> m_otherInstanceConfigs;
    const QString m_keepalivedConfigDirectory;
};

} // namespace clustd::provisioning
