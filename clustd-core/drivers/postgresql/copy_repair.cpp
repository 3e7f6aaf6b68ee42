#include "drivers/postgresql/copy_repair.h"

#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/copy_memory.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/server_config.h"
#include "drivers/postgresql/wal_end.h"
#include "util/log_categories.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kCheckpointPollInterval = 50ms;
constexpr std::chrono::milliseconds kRewindRetryDelay = 1s;
constexpr Duration kRewindTimeout = 24h;
/// The first PostgreSQL version in which pg_rewind has --config-file.
constexpr int kRewindConfigFileVersionMin = 15;

/// Parses a line such as "pg_rewind: servers diverged at WAL location 0/5000148 on timeline 3".
std::optional<quint64> parseDivergence(const QStringList &output)
{
    static const QRegularExpression form(u"diverged at WAL location ([0-9A-F]+/[0-9A-F]+)"_s);
    for (const QString &line : output) {
        if (const QRegularExpressionMatch match = form.match(line); match.hasMatch())
            return parseWalPosition(match.captured(1));
    }
    return std::nullopt;
}

} // namespace

CopyRepair::CopyRepair(const PostgresqlSettings &settings, const DataFolder &folder,
    CopyMemory &memory, PsqlSession &master, const CopyFetch::ToolSpec &spec,
    const ProcessScope &scope, const QString &driver, QObject *parent)
    : QObject(parent)
    , m_settings(settings)
    , m_dataDirectory(folder)
    , m_persistentState(memory)
    , m_masterSession(master)
    , m_makeToolSpec(spec)
    , m_driverName(driver)
    , m_tool(this)
    , m_retryTimer(this)
    , m_baseBackup(settings, memory, master, spec, scope, driver, this)
{
    m_retryTimer.setSingleShot(true);
    connect(&m_tool, &ToolRun::said, this, [this](const QStringList &lines) {
        for (const QString &line : lines)
            qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driverName, line);
    });
    connect(&m_baseBackup, &CopyFetch::ended, this, &CopyRepair::end);
    connect(&m_baseBackup, &CopyFetch::progressChanged, this, &CopyRepair::progressChanged);
    connect(&m_baseBackup, &CopyFetch::troubleOccurred, this, &CopyRepair::troubleOccurred);
}

void CopyRepair::begin(const Source &source)
{
    m_source = source;
    m_isRunning = true;
    m_isCancelled = false;
}

void CopyRepair::cancel()
{
    m_isCancelled = true;
    if (m_baseBackup.isRunning())
        m_baseBackup.cancel();
    else if (m_tool.isRunning())
        m_tool.cancel();
    else
        end(false);
}

void CopyRepair::end(bool isRepaired)
{
    m_retryTimer.stop();
    if (std::exchange(m_isRunning, false))
        Q_EMIT ended(isRepaired);
}

void CopyRepair::retryAfter(std::chrono::milliseconds after, const std::function<void()> &what)
{
    m_retryTimer.disconnect(this);
    connect(&m_retryTimer, &QTimer::timeout, this, what);
    m_retryTimer.start(after);
}

void CopyRepair::rewind(const Source &source, quint64 divergence)
{
    begin(source);
    awaitCheckpoint(divergence);
}

void CopyRepair::fetch(const Source &source, CopyFetch::ExistingData existingData)
{
    begin(source);
    m_baseBackup.start(source, existingData);
}

void CopyRepair::setSource(const Source &source)
{
    m_source = source;
    m_baseBackup.setSource(source);
    // Cancel a rewind that has not changed the data yet. The divergence point was computed against
    // the previous master, and must be computed again.
    if (!m_baseBackup.isRunning() && !m_persistentState.isBroken())
        cancel();
}

void CopyRepair::awaitCheckpoint(quint64 divergence)
{
    m_masterSession.ask(
        queries::isReadyForRewind(), 5s, [this, divergence](const Result<bool> &isReady) {
            if (!m_isRunning || m_isCancelled)
                return;
            if (isReady && *isReady)
                dryRunRewind(divergence);
            else
                retryAfter(
                    kCheckpointPollInterval, [this, divergence] { awaitCheckpoint(divergence); });
        });
}

/// Runs pg_rewind with --dry-run to check the divergence point that it finds. The real run follows
/// only if that point is at or before @p divergence. The check is needed because two machines
/// that are promoted independently can choose the same timeline number. pg_rewind then mistakes the
/// two timelines for one, and does not rewind far enough.
void CopyRepair::dryRunRewind(quint64 divergence)
{
    QStringList argv{m_settings.programs + u"/pg_rewind"_s, u"-D"_s, m_dataDirectory.path(),
        u"--source-server"_s, m_source.withKeepalives() + u" dbname=postgres"_s};
    if (!m_settings.configFile.isEmpty()
        && m_dataDirectory.version() >= kRewindConfigFileVersionMin)
        argv += u"--config-file="_s + m_settings.configFile;
    // Remove standby.signal, because that file would prevent the crash recovery that pg_rewind
    // runs.
    (void)m_dataDirectory.setStandby(false);
    m_tool.start(m_makeToolSpec(argv + QStringList{u"--dry-run"_s}), u"pg_rewind"_s, kRewindTimeout,
        [=, this](const Result<QStringList> &lines) {
            const quint64 from = lines ? parseDivergence(*lines).value_or(0) : 0;
            const QString reason = lines ? lines->value(lines->size() - 1) : lines.error().text();
            if (m_isCancelled) {
                end(false);
            } else if (from > 0 && from <= divergence) {
                // After the rewind, the replica needs the master's WAL from this position on.
                const quint64 size = m_dataDirectory.walFileSize();
                const WalFile next{0, size > 0 ? from / size * size : 0, size};
                const auto rewind = [=, this] { runRewind(argv, from); };
                if (size == 0 || hasRestoreCommand())
                    rewind();
                else
                    requireWalOnMaster(next.name().right(16), rewind);
            } else if (!lines && reason.contains("connection to server"_L1)) {
                // pg_rewind could not connect to the master. Retry the rewind, because a base
                // backup may have to copy terabytes.
                Q_EMIT troubleOccurred({reason + u"; clustd tries again"_s});
                retryAfter(kRewindRetryDelay, [this, divergence] { dryRunRewind(divergence); });
            } else {
                fallBackToBaseBackup(reason);
            }
        });
}

void CopyRepair::runRewind(const QStringList &argv, quint64 divergence)
{
    m_persistentState.setBroken(true);
    m_savedWal.emplace(m_dataDirectory.path(), m_settings.owner);
    m_tool.start(m_makeToolSpec(argv), u"pg_rewind"_s, kRewindTimeout,
        [this, divergence](const Result<QStringList> &lines) {
            if (lines)
                m_savedWal->restore(divergence, m_dataDirectory.walFileSize());
            m_savedWal.reset();
            if (m_isCancelled)
                end(false);
            else if (lines)
                checkWalForRecovery();
            else
                fallBackToBaseBackup(lines.error().text());
        });
}

/// Checks that the first WAL file that the rewound server must replay is available, and takes a
/// base backup if it is not. Replay starts at the last checkpoint before the divergence point.
/// Without that file, the server would wait forever.
void CopyRepair::checkWalForRecovery()
{
    const auto start = [this] {
        m_persistentState.setBroken(false);
        end(true);
    };
    const QString first = m_dataDirectory.firstWalFile();
    if (first.isEmpty() || hasRestoreCommand()
        || QFileInfo::exists(m_dataDirectory.path() + u"/pg_wal/"_s + first))
        start();
    else
        requireWalOnMaster(first, start);
}

bool CopyRepair::hasRestoreCommand() const
{
    return !ServerConfig(m_settings.fileOfServer()).value(u"restore_command"_s).isEmpty();
}

void CopyRepair::requireWalOnMaster(const QString &nameEnd, const std::function<void()> &then)
{
    m_masterSession.ask(queries::hasWalFile(nameEnd), 5s, [=, this](const Result<bool> &hasWal) {
        if (!m_isRunning || m_isCancelled)
            return;
        if (!hasWal)
            retryAfter(kRewindRetryDelay, [=, this] { requireWalOnMaster(nameEnd, then); });
        else if (*hasWal)
            then();
        else
            fallBackToBaseBackup(u"nobody has the WAL any more that it would need"_s);
    });
}

void CopyRepair::fallBackToBaseBackup(const QString &reason)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: pg_rewind cannot bring it back (%2) -> fetch the data anew"_s.arg(
               m_driverName, reason);
    m_baseBackup.start(m_source, CopyFetch::ExistingData::Diverged);
}

} // namespace clustd::drivers
