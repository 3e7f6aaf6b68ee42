#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"

#include <QList>
#include <QStringList>

#include <span>

namespace clustd::drivers {

/// Returns the argument that names the script, or an empty string. Without an extension, a word may
/// be a subcommand, or the interpreter may complete it.
[[nodiscard]] QString scriptArgument(const QStringList &command);

/// Collects the files and accounts that a driver's start needs, and that this machine certainly
/// lacks. In case of doubt, it reports nothing.
///
/// Thread: any that may block. It never accesses a network mount.
class StartNeeds
{
public:
    /// @param earlier the drivers that start before @p driver
    StartNeeds(std::span<const DriverConfig> earlier, const DriverConfig &driver);

    /// Declares that the start creates or mounts @p directory. Call it before the need functions.
    void provideDirectory(const QString &directory);
    /// Declares that another program runs first, which could create any file or account.
    void provideAnything() { m_mayAnythingAppear = true; }
    /// Returns true if the present absence of @p path would say nothing about the start.
    [[nodiscard]] bool mayAppear(const QString &path) const;

    /// @param kind what the path is, such as "environment file"
    void needPath(const QString &kind, const QString &path);
    /// @param searchPath the directories in which a name without a slash is looked up
    void needProgram(const QString &program, const QStringList &searchPath);
    /// Needs the script, if @p command runs one with a well-known interpreter.
    void needScript(const QStringList &command, const QString &workingDirectory);
    void needUser(const QString &name);
    void needGroup(const QString &name);

    /// Returns one fault that names everything that is missing, or an empty list.
    [[nodiscard]] QList<Finding> findings() const;

private:
    [[nodiscard]] bool isMissing(const QString &path) const;

    QString m_driver;
    bool m_mayAnythingAppear = false;
    /// The directories whose present contents say nothing about the time of the start.
    QList<QByteArray> m_unknownDirectories;
    QStringList m_missing;
};

} // namespace clustd::drivers
