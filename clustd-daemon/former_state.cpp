#include "former_state.h"

#include "config/stored_machine_id.h"
#include "drivers/chain/former_run.h"
#include "guard/guard_process.h"
#include "guard/plan_file.h"
#include "plan_directory.h"
#include "runner/admissions.h"
#include "util/descriptor.h"
#include "util/log_categories.h"
#include "util/replace_file.h"
#include "util/trusted_file.h"

#include <QDir>

#include <algorithm>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::seconds kLeftoverFencingTimeout{30};
constexpr qsizetype kStateDirPathBytesMax = 4096;
const QString kVoteFileName = u"vote"_s;

/// The state directory that the service manager provides for this unit, regardless of the
/// configuration; empty if there is none.
QString unitStateDirectory()
{
    return qEnvironmentVariable("STATE_DIRECTORY").section(u':', 0, 0);
}

/// The path of the file that records a non-default `state_dir`, so that a later start can find it.
QString stateDirPointerPath(const config::Config &config)
{
    const QString unit = unitStateDirectory();
    const QUrl &address = config.server.remoteAddress;
    return u"%1/.state-of-%2-%3"_s
        .arg(unit.isEmpty() ? QFileInfo(config.file).absolutePath() : unit, address.host())
        .arg(address.port());
}

void updateStateDirPointer(const config::Config &config)
{
    if (config.stateDir == unitStateDirectory()
        || config::defaultStateDirectories(config).contains(config.stateDir)) {
        QFile::remove(stateDirPointerPath(config));
        return;
    }
    // A failed write is tolerated. It only matters if state_dir is changed later: clustd then
    // cannot find its vote file, and recovers like any voter that has lost its state (rule V4).
    if (const QString path = stateDirPointerPath(config); !QFileInfo(path).isSymLink())
        (void)replaceFile(path, QFile::encodeName(config.stateDir));
}

bool hasRunningGuard(const QString &planDir)
{
    const auto guard = guard::runningGuard(QFile::encodeName(planDir).toStdString());
    return guard && guard->has_value();
}

/// Deletes the state that this machine left in @p to when it used that directory earlier. Other
/// files, such as a configuration, stay.
bool removeOutdatedState(const QDir &from, const QDir &to, const config::Config &config)
{
    if (!to.exists(u"salt"_s) || from == to)
        return true;
    const auto isSuperseded = [&](const QString &name) {
        return from.exists(name)
            && QFileInfo(from, name).lastModified() >= QFileInfo(to, name).lastModified();
    };
    QStringList names{
        u"commitment"_s, u"machines"_s, u"settings.json"_s, u"departure"_s, u"founder"_s};
    if (isSuperseded(u"events.jsonl"_s))
        names += {u"events.jsonl"_s, u"events.jsonl.1"_s};
    // `clustd join` may just have stored a newer key in the new directory.
    if (isSuperseded(u"join-key"_s))
        names += {u"join-key"_s, u"admissions"_s, u"join-notes"_s};
    // Beside the configuration, a file that is named after a driver may be the user's.
    const bool isShared = to == QFileInfo(config.file).absoluteDir();
    for (const drivers::DriverConfig &driver : config.drivers) {
        for (const QString &name : to.entryList({driver.name + u".*"_s}, QDir::Files)) {
            if (!isShared || (isSuperseded(name) && name != QFileInfo(config.file).fileName()))
                names += name;
        }
    }
    // The salt marks the directory as used, so it goes last.
    names += u"salt"_s;
    return std::ranges::all_of(names, [&to](const QString &name) {
        return !to.exists(name) || QFile::remove(to.filePath(name));
    });
}

/// Moves the state files to a new directory. The next start treats the move as complete if the new
/// directory has a vote file, so that file is copied last. The old directory is not emptied,
/// because it may also contain a configuration file.
bool moveStateFiles(const QDir &from, const QDir &to)
{
    QStringList names = from.entryList(QDir::Files | QDir::NoSymLinks);
    const bool hasVote = names.removeAll(kVoteFileName) > 0;
    for (const QString &name : hasVote ? names + QStringList{kVoteFileName} : names) {
        if (!to.exists(name) && !QFile::copy(from.filePath(name), to.filePath(name)))
            return false;
    }
    const Descriptor directory(
        ::open(QFile::encodeName(to.path()).constData(), O_RDONLY | O_CLOEXEC));
    if (::syncfs(directory.get()) != 0) {
        if (hasVote)
            QFile::remove(to.filePath(kVoteFileName));
        return false;
    }
    // Remove the files that mark the old directory as a state directory, so that no later run can
    // use the outdated vote. The election assumes that a stored vote never rolls back (A2).
    QFile::remove(from.filePath(QLatin1StringView(config::kKeptName)));
    QFile::remove(from.filePath(QLatin1StringView(drivers::kRunRecordName)));
    // `clustd leave` would not find this copy of the join key.
    QFile::remove(from.filePath(QLatin1StringView(runner::kJoinKeyFileName)));
    return !hasVote || QFile::remove(from.filePath(kVoteFileName));
}

/// Returns true if clustd has run with this state directory. The test uses drivers.json, not the
/// vote file, because a machine may run drivers without ever voting.
bool wasStateDirectoryUsed(const QString &directory)
{
    return QFileInfo::exists(directory + u'/' + QLatin1StringView(drivers::kRunRecordName));
}

} // namespace

QString formerStateFolder(const config::Config &config)
{
    if (QFileInfo::exists(config.stateDir + u'/' + kVoteFileName))
        return {};
    const QByteArray recorded = readTrustedFile(stateDirPointerPath(config), kStateDirPathBytesMax)
                                    .value_or(QByteArray());
    for (const QString &directory : QStringList{QFile::decodeName(recorded), unitStateDirectory()}
            + config::defaultStateDirectories(config)) {
        if (!directory.isEmpty() && config::isThisMachinesStateDirectory(config, directory)
            && (QFileInfo::exists(directory + u'/' + kVoteFileName)
                || (wasStateDirectoryUsed(directory) && !wasStateDirectoryUsed(config.stateDir))))
            return directory;
    }
    return {};
}

bool takeFormerState(const config::Config &config)
{
    const QString previousDir = formerStateFolder(config);
    QStringList plans = plansOfUnit();
    if (!previousDir.isEmpty())
        plans += planDirectoryIn(previousDir);
    plans.removeAll(planDirectory(config));
    for (const QString &directory : std::as_const(plans)) {
        // Leave the old state alone if a running clustd still uses it. This is not an error,
        // because that clustd may be another instance on this host. If it is an earlier run of this
        // instance, it still holds the port, and startup fails later for that reason.
        if (hasRunningGuard(directory))
            return true;
        if (QFileInfo(directory).isDir()
            && !guard::carryOutLeftOverPlan(
                QFile::encodeName(directory).toStdString(), kLeftoverFencingTimeout))
            return false;
    }
    if (!previousDir.isEmpty()) {
        const bool isMoved = removeOutdatedState(previousDir, config.stateDir, config)
            && moveStateFiles(previousDir, config.stateDir);
        qCWarning(lcDaemon).noquote() << u"found this machine's state files in %1 -> %2 %3"_s.arg(
            previousDir, isMoved ? u"moved to"_s : u"cannot move them to"_s, config.stateDir);
    }
    updateStateDirPointer(config);
    return true;
}

} // namespace clustd::daemon
