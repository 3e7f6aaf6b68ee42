#pragma once

#include "drivers/postgresql/config/private_file.h"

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
        : m_file(std::move(owner), QStringLiteral(".passfile"),
            QStringLiteral("the replication password"))
    {
    }

    /// Empty until the first write(). It changes only if the file cannot be written again.
    [[nodiscard]] const QString &path() const { return m_file.path(); }
    /// Does nothing if @p password is empty, or if the file already holds it.
    [[nodiscard]] Result<void> write(const QByteArray &password)
    {
        return password.isEmpty() ? Result<void>()
                                  : m_file.write("*:*:*:clustd:" + password + '\n');
    }

private:
    PrivateFile m_file;
};

} // namespace clustd::drivers
