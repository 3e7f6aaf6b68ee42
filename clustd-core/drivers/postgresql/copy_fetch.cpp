#include "drivers/postgresql/copy_fetch.h"

#include "drivers/postgresql/copy_memory.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <QFile>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kFetchAgainAfter = 1s;
constexpr std::chrono::milliseconds kProgressEvery = 2s;
constexpr Duration kCopyMost = 7 * 24h; ///< A large database, a slow line

} // namespace

CopyFetch::CopyFetch(PostgresqlSettings settings, CopyMemory &memory, PsqlSession &master,
    ToolSpec spec, const ProcessScope &scope, QString driver, QObject *parent)
    : QObject(parent)
    , m_settings(std::move(settings))
    , m_memory(memory)
    , m_master(master)
    , m_spec(std::move(spec))
    , m_nameAtMaster(u"clustd-copy-"_s + scope.node)
    , m_driver(std::move(driver))
    , m_tool(this)
    , m_broom(this)
    , m_retry(this)
    , m_look(this)
{
    m_retry.setSingleShot(true);
    connect(&m_retry, &QTimer::timeout, this, &CopyFetch::findPlaces);
    connect(&m_look, &QTimer::timeout, this, &CopyFetch::askProgress);
    connect(&m_tool, &ToolRun::said, this, [this](const QStringList &lines) {
        for (const QString &line : lines)
            qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driver, line);
    });
}

void CopyFetch::start(const Source &source, Former former)
{
    m_source = source;
    m_former = former;
    m_isAtWork = true;
    m_isCancelled = false;
    m_isMasterDamaged = false;
    if (std::exchange(m_isUnproven, false)) // Such as a backup that is too old
        ++m_failures;
    findPlaces();
}

void CopyFetch::cancel()
{
    m_isCancelled = true;
    if (m_tool.isRunning())
        m_tool.cancel();
    else
        end(false);
}

void CopyFetch::end(bool isFetched)
{
    m_retry.stop();
    m_look.stop();
    setProgress({});
    if (std::exchange(m_isAtWork, false))
        Q_EMIT ended(isFetched);
}

void CopyFetch::again(const RepairTrouble &trouble)
{
    m_look.stop();
    setProgress({});
    Q_EMIT troubled(trouble.remedy.isEmpty()
            ? RepairTrouble{trouble.what + u"; clustd tries again"_s}
            : trouble);
    m_retry.start(kFetchAgainAfter);
}

void CopyFetch::againAfter(const Error &error)
{
    again({Error{error.code, error.where, error.what, {}}.text(), error.remedy});
}

void CopyFetch::findPlaces()
{
    m_isCleared = false;
    if (DataFolder(m_settings.dataFolder, m_settings.owner).isServed()) {
        again({u"a server runs in "_s + m_settings.dataFolder});
        return;
    }
    m_master.ask(queries::tablespaces(), 30s, [this](const Result<CopyPlaces::Wanted> &wanted) {
        if (!m_isAtWork || m_isCancelled)
            return;
        if (!wanted) {
            againAfter(wanted.error());
            return;
        }
        const Result<CopyPlaces> places = CopyPlaces::find(
            m_settings.dataFolder, m_settings.owner, m_memory.tablespaces(), *wanted);
        if (!places) {
            againAfter(places.error());
            return;
        }
        m_places = *places;
        m_broom.cancel();
        remove(m_places->leftovers(), [this] { makeRoom(); });
    });
}

/// A backup program sets tablespaces where the master has them, so those must be gone before.
void CopyFetch::makeRoom()
{
    const bool hasRoom = m_places->hasRoom();
    const bool mustGoFirst = !hasRoom || (isOwnWay() && m_places->hasTablespaces());
    if (m_former == Former::Other && !m_places->canKeep()) {
        again({u"%1 holds another database than the master, and cannot be moved aside"_s.arg(
                   m_settings.dataFolder),
            u"save what you need of it, then run 'clustd rebuild' here"_s});
    } else if (!m_places->areLargeEnough()) { // What lies here may be the only other copy.
        tellNoRoom();
    } else if (!mustGoFirst) {
        copy();
    } else if (m_former == Former::Other && !hasRoom) {
        again({u"%1 holds another database than the master, and there is no room for both"_s.arg(
                   m_settings.dataFolder),
            u"make room, or save what you need of it and run 'clustd rebuild' here"_s});
    } else {
        m_memory.setBroken(true);
        if (!clear(hasRoom))
            return;
        remove(m_places->leftovers(), [this] {
            if (m_places->hasRoom())
                copy();
            else
                tellNoRoom();
        });
    }
}

void CopyFetch::tellNoRoom()
{
    again({u"the master's data do not fit on the disk of %1"_s.arg(m_settings.dataFolder),
        u"make room"_s});
}

/// What the file says comes first; the master itself is asked where that has failed.
bool CopyFetch::isOwnWay() const
{
    return !m_settings.copy.argv.isEmpty() && m_failures % 2 == 0;
}

void CopyFetch::copy()
{
    const QString fresh = m_places->fresh();
    const bool isOwn = isOwnWay();
    QStringList argv = m_settings.copy.argv;
    if (!isOwn)
        argv = QStringList{m_settings.programs + u"/pg_basebackup"_s, u"-D"_s, fresh, u"-X"_s,
                   u"stream"_s, u"-c"_s, u"fast"_s, u"-d"_s,
                   m_source.withKeepalives() + u" application_name='%1'"_s.arg(m_nameAtMaster)}
            + m_places->mapping();
    if (!isOwn && m_isMasterDamaged)
        argv += u"--no-verify-checksums"_s;
    m_copyingSince = clusterNow();
    m_look.start(kProgressEvery);
    setProgress(control::CopyRow());
    run(
        argv, isOwn ? u"copy"_s : u"pg_basebackup"_s, [this] { onCopied(); },
        {"CLUSTD_DATA_DIR=" + QFile::encodeName(fresh),
            "CLUSTD_MASTER_HOST=" + m_source.host.toUtf8()},
        !isOwn);
}

/// pg_basebackup removes what it has made when it fails, except for a whole copy with a page that
/// fails its checksum. It would refuse every other copy too, at its very end.
void CopyFetch::noteDamage()
{
    if (!QFile::exists(m_places->fresh() + u"/global/pg_control"_s)
        || std::exchange(m_isMasterDamaged, true))
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: the master's data have damaged pages, named above -> copy them as they are"_s.arg(
               m_driver);
}

void CopyFetch::onCopied()
{
    m_memory.setBroken(true); // Until all of it is in its place
    if (!m_isCleared && !clear(true))
        return;
    if (const Result<void> installed = m_places->install(); !installed) {
        againAfter(installed.error());
        return;
    }
    m_memory.setBroken(false);
    m_isUnproven = true;
    remove(m_kept.isEmpty() ? QStringList() : m_places->keptBefore(m_kept), [this] { end(true); });
}

bool CopyFetch::clear(bool hasRoom)
{
    m_kept.clear();
    Result<void> done;
    if (hasRoom && m_former != Former::Beginning && m_places->canKeep()) {
        const Result<QString> kept = m_places->keep();
        if (kept)
            m_kept = *kept;
        else
            done = fail(kept.error());
    } else {
        done = m_places->clear();
    }
    if (!done)
        againAfter(done.error());
    m_isCleared = done.has_value();
    if (!m_kept.isEmpty())
        qCWarning(lcDrivers).noquote()
            << u"%1: the former data are in %2; delete them when nobody needs them"_s.arg(
                   m_driver, m_kept);
    return m_isCleared;
}

void CopyFetch::noteStreaming()
{
    m_isUnproven = false;
    m_failures = 0;
}

void CopyFetch::tidy()
{
    m_memory.setTablespaces(CopyPlaces::tablespacesOf(m_settings.dataFolder));
    const Result<CopyPlaces> places
        = CopyPlaces::find(m_settings.dataFolder, m_settings.owner, m_memory.tablespaces(), {});
    const QStringList left = places ? places->leftovers() : QStringList();
    if (!left.isEmpty() && !m_broom.isRunning())
        m_broom.start(m_spec(QStringList{u"rm"_s, u"-rf"_s, u"--"_s} + left), u"rm"_s, kCopyMost,
            [](const auto &) {});
}

void CopyFetch::remove(const QStringList &paths, const std::function<void()> &then)
{
    if (paths.isEmpty())
        then();
    else
        run(QStringList{u"rm"_s, u"-rf"_s, u"--"_s} + paths, u"rm"_s, then);
}

void CopyFetch::askProgress()
{
    m_master.ask(queries::backupProgress(m_nameAtMaster), 5s,
        [this](const Result<queries::BackupProgress> &backup) {
            if (!backup || !backup->isRunning || !m_look.isActive())
                return;
            control::CopyRow progress{backup->streamedBytes, backup->totalBytes, {}};
            const auto seconds = double((clusterNow() - m_copyingSince) / 1ms) / 1000;
            if (progress.doneBytes > 0 && progress.totalBytes > progress.doneBytes)
                progress.secondsLeft
                    = qint64(seconds * double(progress.totalBytes - progress.doneBytes)
                        / double(progress.doneBytes));
            setProgress(progress);
        });
}

void CopyFetch::setProgress(const std::optional<control::CopyRow> &progress)
{
    if (std::exchange(m_progress, progress) != progress)
        Q_EMIT progressed();
}

void CopyFetch::run(const QStringList &argv, const QString &what, const std::function<void()> &then,
    const QList<QByteArray> &environment, bool isPgBasebackup)
{
    ChildSpec spec = m_spec(argv);
    spec.environment = withEnvironment(spec.environment, environment);
    m_tool.start(spec, what, kCopyMost,
        [this, what, then, isPgBasebackup](const Result<QStringList> &lines) {
            if (m_isCancelled) {
                end(false);
            } else if (lines) {
                then();
            } else {
                if (isPgBasebackup)
                    noteDamage();
                ++m_failures;
                again({u"%1: %2"_s.arg(what, lines.error().text())});
            }
        });
}

} // namespace clustd::drivers
