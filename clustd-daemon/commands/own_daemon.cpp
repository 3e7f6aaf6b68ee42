#include "commands/own_daemon.h"

#include "config/config_text.h"
#include "output.h"
#include "plan_directory.h"
#include "runner/control_socket.h"
#include "selected_instance.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

void noteFaults(const config::Loaded &loaded, const QString &instead)
{
    // Whoever may only use the socket has no need of the file.
    const bool isReadable = ::access(QFile::encodeName(loaded.file).constData(), R_OK) == 0;
    if (!loaded.config && isReadable)
        printNote(forSelectedInstance(u"%1 -> using %2 instead; 'clustd check' lists every error"_s)
                      .arg(loaded.faultText().section(u'\n', 0, 0), instead));
}

/// Of any machine whose file may have stood where @p file does, if nothing of it can be read.
QStringList planDirectoriesBeside(const QString &file)
{
    QStringList result;
    const auto addAll = [&result](const QString &folder, const QString &names) {
        for (const QFileInfo &found : QDir(folder).entryInfoList({names}, QDir::Dirs))
            result += found.absoluteFilePath();
    };
    const QDir folder = QFileInfo(file).absoluteDir();
    for (const QFileInfo &state : folder.entryInfoList({u"state-*"_s}, QDir::Dirs))
        addAll(state.absoluteFilePath(), u"guard-"_s + bootId());
    addAll(unitsRuntimeDirectory(file), u"guard-*"_s);
    return result;
}

} // namespace

std::optional<OwnDaemon> findOwnDaemon(const Arguments &arguments, Uses uses)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file) {
        config::Config wanted; // A mistyped instance must not reach the default one.
        wanted.file = config::namedConfigFile(arguments.config());
        if (const std::optional<ControlSocket::Running> running = ControlSocket::find(wanted))
            return OwnDaemon{{}, OwnGuard::of(running->guard), running->uri};
        static_cast<void>(report(file.error(), arguments));
        return std::nullopt;
    }
    const config::Loaded loaded = loadFile(*file, uses);
    if (loaded.isOfOthers) {
        refuse(loaded, arguments);
        return std::nullopt;
    }
    OwnDaemon own{loaded.asFarAsRead, {}, {}};
    if (const std::optional<ControlSocket::Running> running = ControlSocket::find(own.config)) {
        own.socket = running->uri;
        if (std::optional<OwnGuard> guard = OwnGuard::of(running->guard))
            own.guard.emplace(std::move(*guard));
    } else if (Result<std::optional<OwnGuard>> guard = OwnGuard::find(own.config)) {
        if (*guard) // It has just no runner.
            own.guard.emplace(std::move(**guard));
    } else if (uses == Uses::State) {
        static_cast<void>(report(guard.error(), arguments));
        return std::nullopt;
    }
    if (!own.socket)
        own.trouble = whyNoDaemon(own.config);
    if (!loaded.config && !own.guard && !own.socket) {
        refuse(loaded, arguments);
        return std::nullopt;
    }
    noteFaults(loaded, u"the valid settings"_s);
    return own;
}

std::optional<QStringList> ownPlanDirectories(const Arguments &arguments)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file) {
        static_cast<void>(report(file.error(), arguments));
        return std::nullopt;
    }
    const config::Loaded loaded = loadFile(*file, Uses::State);
    if (loaded.config)
        return planDirectories(*loaded.config);
    if (loaded.isOfOthers) {
        refuse(loaded, arguments);
        return std::nullopt;
    }
    QStringList found = planDirectories(loaded.asFarAsRead) + planDirectoriesBeside(*file);
    found.removeIf([](const QString &folder) { return !QFileInfo(folder).isDir(); });
    found.removeDuplicates();
    if (found.isEmpty()) {
        refuse(loaded, arguments);
        return std::nullopt;
    }
    noteFaults(loaded, u"the existing fence plans"_s);
    return found;
}

} // namespace clustd::daemon
