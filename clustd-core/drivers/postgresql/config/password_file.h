#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <optional>
#include <utility>

namespace clustd::drivers {

/// The temporary file from which the local replica reads its replication password.
///
/// The password must not be in the data directory, because a restored backup could then connect
/// under this machine's name and acknowledge commits. The file is in a directory that is private to
/// clustd's systemd unit, so even a backup that is restored on the same host cannot read it. Unlike
/// the server's environment, a file can follow a rotation of the secret without a restart.
///
/// Thread: the driver chain's. Errors: System.
class PasswordFile
{
public:
    explicit PasswordFile(std::optional<Account> owner)
        : m_owner(std::move(owner))
    {
    }
    ~PasswordFile() { remove(); }
    Q_DISABLE_COPY_MOVE(PasswordFile)

    /// Empty until the first write(). It changes only if the file cannot be written again.
    [[nodiscard]] const QString &path() const { return m_path; }
    /// Does nothing if @p password is empty, or if the file already holds it.
    [[nodiscard]] Result<void> write(const QByteArray &password);

private:
    void remove();

    const std::optional<Account> m_owner;
    QString m_path;
};

} // namespace clustd::drivers
