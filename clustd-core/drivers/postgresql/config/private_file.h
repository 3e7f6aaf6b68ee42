#pragma once

#include "drivers/processes/account.h"
#include "util/result.h"

#include <optional>
#include <utility>

namespace clustd::drivers {

/// A temporary file with a secret that the local server reads. It is outside the data directory, so
/// no backup contains it, and if possible in a directory that is private to clustd's systemd unit.
///
/// Thread: the driver chain's. Errors: System.
class PrivateFile
{
public:
    /// @param suffix ends the file's name
    /// @param description names the content in an error
    PrivateFile(std::optional<Account> owner, QString suffix, QString description)
        : m_owner(std::move(owner))
        , m_suffix(std::move(suffix))
        , m_description(std::move(description))
    {
    }
    ~PrivateFile() { remove(); }
    Q_DISABLE_COPY_MOVE(PrivateFile)

    /// Empty until the first write(). It changes only if the file cannot be written again.
    [[nodiscard]] const QString &path() const { return m_path; }
    /// Does nothing if the file already holds @p text.
    [[nodiscard]] Result<void> write(const QByteArray &text);

private:
    void remove();

    const std::optional<Account> m_owner;
    const QString m_suffix;
    const QString m_description;
    QString m_path;
};

} // namespace clustd::drivers
