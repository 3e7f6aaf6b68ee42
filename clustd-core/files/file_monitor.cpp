#include "files/file_monitor.h"

#include "files/file_digests.h"
#include "files/sync_store.h"
#include "util/log_categories.h"
#include "util/threads.h"

#include <QDeadlineTimer>
#include <QDir>
#include <QFile>

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <ctime>
#include <optional>
#include <utility>

#include <sys/inotify.h>
#include <unistd.h>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::milliseconds kScanIntervalMin = std::chrono::seconds(15);
/// The pause after a scan is this multiple of its CPU time, which makes the load 0.05 % of a core.
constexpr int kScanPauseFactor = 2000;
constexpr std::chrono::minutes kFirstScanPauseMax{2};
constexpr std::chrono::minutes kScanPauseMax{15};
/// Paths with this many entries in total are also read during that pause.
constexpr std::size_t kFrequentEntriesMax = 300;
constexpr std::chrono::milliseconds kScanExitTimeout{500};
constexpr std::chrono::milliseconds kLockedStoreRetry{250};

std::chrono::nanoseconds threadCpuTime()
{
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

/// Returns @p config without the paths that are too large to be read often.
config::Config withSmallPaths(config::Config config, const std::vector<ScannedTree> &trees)
{
    QStringList small;
    std::size_t count = 0;
    for (const auto &[listed, entries] : trees) {
        if (entries && count + entries->size() <= kFrequentEntriesMax) {
            count += entries->size();
            small += QFile::decodeName(listed.path);
        }
    }
    for (drivers::DriverConfig &driver : config.drivers)
        driver.files.removeIf([&small](const QString &entry) {
            return !entry.startsWith(u'!') && !small.contains(QDir::cleanPath(entry));
        });
    return config;
}

} // namespace

struct FileMonitor::Work
{
    config::Config config;
    config::Config smallConfig;
    std::optional<Result<DigestKey>> key;
    FileScanner scanner;
    FileScanner smallScanner;
    std::vector<DigestRow> rows;
    Descriptor inotify;
    bool wasLocked = false;
    bool isRecorded = false;
    std::chrono::nanoseconds fullScanPause{};
    QDeadlineTimer nextFullScan;

    /// Returns whether there was an event.
    bool discardEvents() const
    {
        std::array<char, PIPE_BUF> events{};
        return ::read(inotify.get(), events.data(), events.size()) > 0;
    }

    std::vector<ScannedTree> scanAllPaths()
    {
        const auto begun = threadCpuTime();
        std::vector<ScannedTree> trees = scanner.scan(config);
        const std::vector<DigestRow> previous = std::exchange(rows, digestsOf(trees, **key, rows));
        // Reading new content is a cost that does not recur.
        if (!scanner.hasHashed() || fullScanPause.count() == 0)
            fullScanPause
                = std::min<std::chrono::nanoseconds>((threadCpuTime() - begun) * kScanPauseFactor,
                    scanner.hasHashed() ? kFirstScanPauseMax : kScanPauseMax);
        nextFullScan.setRemainingTime(fullScanPause);
        smallConfig = withSmallPaths(config, trees);
        for (const ScannedTree &tree : trees) {
            if (!tree.entries && rows != previous)
                qCWarning(lcDrivers).noquote() << u"%1 is not compared: %2"_s.arg(
                    shownPath(tree.listed.path), tree.entries.error().text());
        }
        return trees;
    }

    std::vector<ScannedTree> scanSmallPaths()
    {
        std::vector<ScannedTree> trees = smallScanner.scan(smallConfig);
        for (const DigestRow &row : digestsOf(trees, **key, rows))
            std::ranges::replace(rows, row.basis, row, &DigestRow::basis);
        return trees;
    }

    void scan()
    {
        if (!key || !*key)
            key = DigestKey::of(config.cluster);
        const Result<SyncStore> store = SyncStore::open(config.stateDir, {});
        wasLocked = !store && store.error().code == ErrorCode::Refused;
        // Without this watch, a difference would still be reported for a while after `clustd sync`.
        if (!inotify.isOpen())
            inotify.reset(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
        if (discardEvents())
            nextFullScan = {};
        if (!*key || !store)
            return;
        ::inotify_add_watch(
            inotify.get(), QFile::encodeName(store->path({})).constData(), IN_MOVED_TO);
        const std::vector<DigestRow> previous = rows;
        const std::vector<ScannedTree> trees
            = nextFullScan.hasExpired() ? scanAllPaths() : scanSmallPaths();
        if ((rows == previous && isRecorded) || QThread::currentThread()->isInterruptionRequested())
            return;
        isRecorded = store->recordVersions(trees).has_value();
        discardEvents(); // That change of the history was our own.
    }
};

FileMonitor::FileMonitor(std::function<void()> onChanged)
    : m_onChanged(std::move(onChanged))
    , m_work(std::make_shared<Work>())
{
    m_timer.setSingleShot(true);
    m_timer.callOnTimeout(&m_timer, [this] { startScan(); });
    QObject::connect(&m_syncWatch, &QSocketNotifier::activated, &m_timer, [this] { startScan(); });
}

FileMonitor::~FileMonitor()
{
    if (!m_worker)
        return;
    m_worker->requestInterruption();
    if (QThread *worker = m_worker.release(); worker->wait(kScanExitTimeout))
        delete worker;
}

void FileMonitor::follow(const config::Config &config)
{
    m_nextConfig = std::make_unique<config::Config>(config);
    if (!m_worker)
        m_timer.start(0);
}

void FileMonitor::startScan()
{
    m_timer.stop();
    m_syncWatch.setEnabled(false);
    if (const auto next = std::exchange(m_nextConfig, nullptr)) {
        if (next->cluster.secret != m_work->config.cluster.secret)
            m_work->key.reset();
        m_work->config = *next;
        m_work->nextFullScan = {};
    }
    if (config::listedPaths(m_work->config).empty()) {
        if (!std::exchange(m_digests.rows, {}).empty())
            m_onChanged();
        return;
    }
    m_worker.reset(QThread::create([work = m_work] { work->scan(); }));
    QObject::connect(m_worker.get(), &QThread::finished, &m_timer, [this] { finishScan(); });
    startThread(*m_worker);
}

void FileMonitor::finishScan()
{
    m_worker.release()->deleteLater();
    m_timer.start(m_nextConfig || m_work->wasLocked ? kLockedStoreRetry : kScanIntervalMin);
    m_syncWatch.setSocket(m_work->inotify.get());
    m_syncWatch.setEnabled(true);
    if (std::exchange(m_digests.rows, m_work->rows) != m_work->rows)
        m_onChanged();
}

} // namespace clustd::files
