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

constexpr std::chrono::milliseconds kCheckpointLook = 50ms;
constexpr std::chrono::milliseconds kRetryAfter = 1s;
constexpr Duration kToolMost = 24h;
constexpr int kRewindKnowsConfig = 15; ///< Version from which pg_rewind has --config-file

/// "pg_rewind: servers diverged at WAL location 0/5000148 on timeline 3"
std::optional<quint64> divergence(const QStringList &said)
{
    static const QRegularExpression form(u"diverged at WAL location ([0-9A-F]+/[0-9A-F]+)"_s);
    for (const QString &line : said) {
        if (const QRegularExpressionMatch match = form.match(line); match.hasMatch())
            return walPosition(match.captured(1));
    }
    return std::nullopt;
}

} // namespace

CopyRepair::CopyRepair(const PostgresqlSettings &settings, const DataFolder &folder,
    CopyMemory &memory, PsqlSession &master, const CopyFetch::ToolSpec &spec,
    const ProcessScope &scope, const QString &driver, QObject *parent)
    : QObject(parent)
    , m_settings(settings)
    , m_folder(folder)
    , m_memory(memory)
    , m_master(master)
    , m_spec(spec)
    , m_driver(driver)
    , m_tool(this)
    , m_retry(this)
    , m_fetch(settings, memory, master, spec, scope, driver, this)
{
    m_retry.setSingleShot(true);
    connect(&m_tool, &ToolRun::said, this, [this](const QStringList &lines) {
        for (const QString &line : lines)
            qCInfo(lcOutput).noquote() << u"%1: %2"_s.arg(m_driver, line);
    });
    connect(&m_fetch, &CopyFetch::ended, this, &CopyRepair::end);
    connect(&m_fetch, &CopyFetch::progressed, this, &CopyRepair::progressed);
    connect(&m_fetch, &CopyFetch::troubled, this, &CopyRepair::troubled);
}

void CopyRepair::begin(const Source &source)
{
    m_source = source;
    m_isAtWork = true;
    m_isCancelled = false;
}

void CopyRepair::cancel()
{
    m_isCancelled = true;
    if (m_fetch.isAtWork())
        m_fetch.cancel();
    else if (m_tool.isRunning())
        m_tool.cancel();
    else
        end(false);
}

void CopyRepair::end(bool isMended)
{
    m_retry.stop();
    if (std::exchange(m_isAtWork, false))
        Q_EMIT ended(isMended);
}

void CopyRepair::later(std::chrono::milliseconds after, const std::function<void()> &what)
{
    m_retry.disconnect(this);
    connect(&m_retry, &QTimer::timeout, this, what);
    m_retry.start(after);
}

void CopyRepair::rewind(const Source &source, quint64 parting)
{
    begin(source);
    awaitCheckpoint(parting);
}

void CopyRepair::fetch(const Source &source, CopyFetch::Former former)
{
    begin(source);
    m_fetch.start(source, former);
}

void CopyRepair::setSource(const Source &source)
{
    m_source = source;
    m_fetch.setSource(source);
    // From where on the copy has writes of its own is another question with each master.
    if (!m_fetch.isAtWork() && !m_memory.isBroken())
        cancel();
}

void CopyRepair::awaitCheckpoint(quint64 parting)
{
    m_master.ask(queries::isReadyForRewind(), 5s, [this, parting](const Result<bool> &isReady) {
        if (!m_isAtWork || m_isCancelled)
            return;
        if (isReady && *isReady)
            tryRewind(parting);
        else
            later(kCheckpointLook, [this, parting] { awaitCheckpoint(parting); });
    });
}

/// Two machines that were promoted without hearing of each other have made the same timeline, and
/// pg_rewind takes them for one. So it first says from where on it would take back, and that counts
/// only if it is not behind @p parting.
void CopyRepair::tryRewind(quint64 parting)
{
    QStringList argv{m_settings.programs + u"/pg_rewind"_s, u"-D"_s, m_folder.path(),
        u"--source-server"_s, m_source.withKeepalives() + u" dbname=postgres"_s};
    if (!m_settings.configFile.isEmpty() && m_folder.version() >= kRewindKnowsConfig)
        argv += u"--config-file="_s + m_settings.configFile;
    (void)m_folder.setStandby(false); // In the way of a crash recovery
    m_tool.start(m_spec(argv + QStringList{u"--dry-run"_s}), u"pg_rewind"_s, kToolMost,
        [=, this](const Result<QStringList> &lines) {
            const quint64 from = lines ? divergence(*lines).value_or(0) : 0;
            const QString reason = lines ? lines->value(lines->size() - 1) : lines.error().text();
            if (m_isCancelled) {
                end(false);
            } else if (from > 0 && from <= parting) {
                // From there on only the master has what it will replay.
                const quint64 size = m_folder.walFileSize();
                const WalFile next{0, size > 0 ? from / size * size : 0, size};
                const auto rewind = [=, this] { rewindNow(argv, from); };
                if (size == 0 || hasArchive())
                    rewind();
                else
                    askForWal(next.name().right(16), rewind);
            } else if (!lines && reason.contains("connection to server"_L1)) {
                // That is no reason for a copy of terabytes.
                Q_EMIT troubled({reason + u"; clustd tries again"_s});
                later(kRetryAfter, [this, parting] { tryRewind(parting); });
            } else {
                fetchInstead(reason);
            }
        });
}

void CopyRepair::rewindNow(const QStringList &argv, quint64 parting)
{
    m_memory.setBroken(true);
    m_shelter.emplace(m_folder.path(), m_settings.owner);
    m_tool.start(
        m_spec(argv), u"pg_rewind"_s, kToolMost, [this, parting](const Result<QStringList> &lines) {
            if (lines)
                m_shelter->restore(parting, m_folder.walFileSize());
            m_shelter.reset();
            if (m_isCancelled)
                end(false);
            else if (lines)
                checkStart();
            else
                fetchInstead(lines.error().text());
        });
}

/// It will replay from the last checkpoint before the parting on. The master may not have the WAL
/// any more with which that begins, and then its server would wait for ever.
void CopyRepair::checkStart()
{
    const auto start = [this] {
        m_memory.setBroken(false);
        end(true);
    };
    const QString first = m_folder.firstWalFile();
    if (first.isEmpty() || hasArchive()
        || QFileInfo::exists(m_folder.path() + u"/pg_wal/"_s + first))
        start();
    else
        askForWal(first, start);
}

bool CopyRepair::hasArchive() const
{
    return !ServerConfig(m_settings.fileOfServer()).value(u"restore_command"_s).isEmpty();
}

void CopyRepair::askForWal(const QString &nameEnd, const std::function<void()> &then)
{
    m_master.ask(queries::hasWalFile(nameEnd), 5s, [=, this](const Result<bool> &has) {
        if (!m_isAtWork || m_isCancelled)
            return;
        if (!has)
            later(kRetryAfter, [=, this] { askForWal(nameEnd, then); });
        else if (*has)
            then();
        else
            fetchInstead(u"nobody has the WAL any more that it would need"_s);
    });
}

void CopyRepair::fetchInstead(const QString &reason)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: pg_rewind cannot bring it back (%2) -> fetch the data anew"_s.arg(
               m_driver, reason);
    m_fetch.start(m_source, CopyFetch::Former::Parted);
}

} // namespace clustd::drivers
