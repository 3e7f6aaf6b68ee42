#pragma once

#include "drivers/contract/finding.h"
#include "util/result.h"
#include "yaml/section.h"

#include <QByteArray>
#include <QString>

#include <optional>

namespace clustd::drivers {

/// A token or key that a driver needs and that nobody may see. It stands in a file of its own, or
/// in a credential of systemd (systemd.exec(5), LoadCredential=). It is read anew at each use, so
/// that a changed one holds at once, and stays out of the configuration, command lines and
/// environments.
///
/// Thread: one at a time; waits for the disk.
class SecretFile
{
public:
    SecretFile() = default;
    /// @param source an absolute path, or "credential:NAME"; empty: there is none
    explicit SecretFile(QString source)
        : m_source(std::move(source))
    {
    }
    /// `key: PATH` or `key: credential:NAME`; empty where it is absent or faulty.
    [[nodiscard]] static QString readSource(const yaml::Section &driver, const QString &key);

    [[nodiscard]] bool isThere() const { return !m_source.isEmpty(); }
    /// Where it stands now; empty for a credential where systemd gave none.
    [[nodiscard]] QString path() const;

    /// All of it, from a file that nobody else can change (util/trusted_path.h).
    [[nodiscard]] Result<QByteArray> contents() const;
    /// The file's only line: visible ASCII without quotation marks, backslashes and spaces, so that
    /// it means the same in a header, a URL and JSON. Empty where there is no secret.
    [[nodiscard]] Result<QByteArray> token();

    /// From now on hide() knows @p secret too.
    void keepHidden(const QByteArray &secret);
    /// @p text, which may come from others, with '***' in the place of what was read.
    [[nodiscard]] QString hide(QString text) const;

    /// Whether it can be read, for `clustd doctor`. @param subject names the driver
    [[nodiscard]] Finding examine(const QString &subject) const;

private:
    QString m_source;
    QStringList m_hidden;
};

} // namespace clustd::drivers
