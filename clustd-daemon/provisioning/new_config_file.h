#pragma once

#include "config/instance.h"
#include "util/result.h"
#include "util/trusted_path.h"

#include <QByteArray>
#include <QString>

namespace clustd::provisioning {

/// A configuration file that `init` or `join` is about to write, in a folder that nobody else can
/// change. Made before anything else happens, so that a folder that is not writable is found first.
class NewConfigFile
{
public:
    /// The one that was named (config::namedConfigFile()), else /etc/clustd/config.yml.
    [[nodiscard]] static QString pathFor(const QString &asked);
    /// Where `join` notes, beside the file @p path, which line it has used.
    [[nodiscard]] static QString joinNoteOf(const QString &path);
    /// Its folder is made where it is missing. Errors: System.
    [[nodiscard]] static Result<NewConfigFile> prepare(const QString &path, bool mayReplace);
    /// Why it must not be written: a file exists, and may not be replaced.
    [[nodiscard]] std::optional<Error> conflict() const;

    /// All of it or nothing, for its owner alone, and on disk. What it replaces stays as FILE.old.
    /// Errors: System; Refused, where somebody else has just made one.
    [[nodiscard]] Result<void> write(const QByteArray &yaml) const;

    [[nodiscard]] const QString &path() const { return m_path; }
    /// Whose unit runs it; nothing: it is a file elsewhere.
    [[nodiscard]] std::optional<config::Instance> instance() const;

private:
    NewConfigFile(QString path, TrustedFolder folder, bool mayReplace)
        : m_path(std::move(path))
        , m_folder(std::move(folder))
        , m_mayReplace(mayReplace)
    {
    }

    QString m_path; ///< Absolute
    TrustedFolder m_folder;
    bool m_mayReplace;
};

} // namespace clustd::provisioning
