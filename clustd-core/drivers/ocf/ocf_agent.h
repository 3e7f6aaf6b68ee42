#pragma once

#include "drivers/ocf/ocf_metadata.h"
#include "drivers/processes/command.h"
#include "util/result.h"

#include <QString>
#include <QStringList>

namespace clustd::drivers {

/// An OCF agent of this machine, named "ocf:PROVIDER:TYPE". They are below OCF_ROOT, which is
/// /usr/lib/ocf unless the environment says otherwise.
struct OcfAgent
{
    QString provider; ///< "heartbeat"
    QString type; ///< "IPaddr2"

    /// Errors: Config, for what is no such name.
    [[nodiscard]] static Result<OcfAgent> named(const QString &name);
    [[nodiscard]] QString name() const;
    [[nodiscard]] QString path() const;
    /// Whether it is on this machine, and nobody but root and clustd's user can change it.
    [[nodiscard]] Result<void> look() const;

    /// What every action finds in its environment, beside its parameters.
    /// @param instance a name of its own for each service that the agent runs
    [[nodiscard]] Environment environment(const QString &instance) const;

    /// What it needs of Pacemaker beyond being run: which other machines there are, and who is
    /// promoted. Nobody answers that here, so it fails, or replicates from nobody.
    enum class Need { Nothing, ToBePromoted, ToRun };
    [[nodiscard]] Need needOfPacemaker() const;

    /// Returns true if the agent has been tested with clustd. docs/drivers/ocf.md has the same
    /// list.
    [[nodiscard]] bool isTested() const;

    friend bool operator==(const OcfAgent &, const OcfAgent &) = default;
};

/// What an agent that can be promoted finds besides, on every machine.
[[nodiscard]] Environment promotableEnvironment();

/// All names, sorted.
[[nodiscard]] QStringList ocfAgentNames();

/// For agents that say nothing else of `meta-data` or `validate-all`.
constexpr Duration kOcfAnswerWithin = std::chrono::seconds(5);

/// What an action that changes nothing came to.
struct OcfAnswer
{
    int code = 0;
    QString lastLine; ///< Of its errors
    QByteArray output;
};
/// `meta-data` or `validate-all`. Thread: any that may wait @p within.
/// Errors: where it cannot be run, or does not end.
[[nodiscard]] Result<OcfAnswer> askOcfAgent(const OcfAgent &agent, const QString &action,
    const Environment &environment, Duration within = kOcfAnswerWithin);

[[nodiscard]] Result<OcfMetadata> readOcfMetadata(const OcfAgent &agent);
/// The metadata from the agent's own text, without running anything, for whoever must not wait:
/// shell scripts have it there as it is. Nothing for the few that make it up when they are asked.
[[nodiscard]] std::optional<OcfMetadata> findOcfMetadata(const OcfAgent &agent);

/// "not running" for 7 (resource agent API 1.1, 'Return codes'); empty for what OCF does not know.
[[nodiscard]] QString ocfMeaning(int code);

} // namespace clustd::drivers
