#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/processes/account.h"

#include <QList>
#include <QStringList>

#include <optional>
#include <span>

namespace clustd::drivers {

/// Returns the argument that names the script, or an empty string. Without an extension, a word may
/// be a subcommand, or the interpreter may complete it.
[[nodiscard]] QString scriptArgument(const QStringList &command);

/// Returns the program without which an init script starts nothing, or an empty string if unsure.
/// @param script the text of the script, and of its file in /etc/default
[[nodiscard]] QString daemonOfInitScript(const QString &script);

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
    /// Declares that another program runs first, which could create any account, and any file
    /// other than a program in the directories of the package manager.
    void provideAnything() { m_mayAnythingAppear = true; }
    /// Declares that nothing is known about the files and accounts that the start will find.
    void provideEverything() { m_isEverythingProvided = m_mayAnythingAppear = true; }
    /// Also looks with the permissions of @p user, because clustd's unit lacks CAP_DAC_OVERRIDE.
    void lookAlsoAs(const QString &user);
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
    [[nodiscard]] bool isHidden(const QString &path) const;
    [[nodiscard]] bool mayProgramChange(const QString &path) const;
    [[nodiscard]] bool isMissing(const QString &path, bool isProgram = false) const;

    QString m_driver;
    bool m_mayAnythingAppear = false;
    bool m_isEverythingProvided = false;
    QList<std::optional<Account>> m_viewers{std::nullopt}; ///< The first is this process.
    /// The directories whose present contents say nothing about the time of the start.
    QList<QByteArray> m_unknownDirectories;
    QStringList m_missing;
};

} // namespace clustd::drivers
