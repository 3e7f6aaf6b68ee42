#pragma once

#include "provisioning/sync_machine.h"

#include <optional>

namespace clustd::provisioning {

/// Carries out `clustd sync` on a machine that receives files. The steps are `hello`, `plan`,
/// `prepare` and `install`; rsync delivers the contents before the last. Thread: main; blocks.
class SyncReceiver
{
public:
    explicit SyncReceiver(config::Config config);
    ~SyncReceiver();

    [[nodiscard]] Result<QJsonObject> handleRequest(const QJsonObject &request);

private:
    [[nodiscard]] Result<QJsonObject> greet(const QJsonObject &request);
    [[nodiscard]] Result<QJsonObject> plan(const QJsonObject &request);
    /// Returns why listed paths cannot be copied from @p source, by path.
    [[nodiscard]] std::map<QByteArray, Error> findObstacles(const files::Manifest &source) const;
    [[nodiscard]] Result<QJsonObject> prepare() const;
    [[nodiscard]] Result<QJsonObject> install(const QJsonObject &request);
    [[nodiscard]] Result<void> applyChanges() const;
    /// Restores the previous files, and returns @p cause with the outcome of that.
    [[nodiscard]] Error restore(Error cause) const;

    const config::Config m_config;
    std::optional<SyncMachine> m_machine;
    files::FileHistory m_sourceHistory;
    std::vector<files::FileChange> m_changes;
};

} // namespace clustd::provisioning
