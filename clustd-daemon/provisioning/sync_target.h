#pragma once

#include "provisioning/ssh_command.h"
#include "provisioning/sync_machine.h"

#include <memory>
#include <optional>

namespace clustd::provisioning {

/// The sender's side of `clustd sync` for one other machine. Thread: main; blocks.
class SyncTarget
{
public:
    struct Change
    {
        QByteArray path;
        QString action; ///< See files::FileChange::action().
        bool isConflict = false;
    };
    struct Report
    {
        QString machine;
        std::vector<Change> changes = {};
        QStringList keptPaths = {}; ///< The listed paths that only this machine has.
        QStringList skipped = {}; ///< One message for each listed path that cannot be copied.
        std::optional<Error> error = {};
        QString backup = {};
        QStringList notes = {};
    };

    /// @param source outlives this object
    SyncTarget(SyncMachine &source, SshOptions ssh, const QString &machine, QUrl uri);

    /// Connects, locks the machine and finds its changes. It alters no listed file.
    void plan(bool isKnownToBeUp, bool overridesConflicts);
    /// Removes from the plan what the source has skipped since, unless an error has occurred.
    void updatePlan();
    /// Carries out the plan, unless an error has occurred.
    void install(const QStringList &runningDrivers);
    [[nodiscard]] const Report &report() const { return m_report; }

private:
    [[nodiscard]] Result<void> connectAndVerify(bool isKnownToBeUp);
    [[nodiscard]] Result<QJsonObject> request(const QJsonObject &step);
    [[nodiscard]] Result<void> stageContents() const;
    [[nodiscard]] Result<void> sendContents();

    SyncMachine &m_source;
    SshOptions m_options;
    QUrl m_uri;
    std::unique_ptr<SshCommand> m_ssh;
    Report m_report;
    std::optional<std::size_t> m_plannedPathCount;
    bool m_overridesConflicts = false;
};

} // namespace clustd::provisioning
