#include "files/file_monitor.h"

#include "files/file_digests.h"
#include "files/sync_store.h"
#include "util/log_categories.h"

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
constexpr std::chrono::milliseconds kScanExitTimeout{500};
constexpr std::chrono::milliseconds kLockedStoreRetry{250};

std::chrono::nanoseconds threadCpuTime()
{
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

} // namespace

struct FileMonitor::Work
{
    config::Config config;
    std::optional<Result<DigestKey>> key;
    FileScanner scanner;
    std::vector<DigestRow> rows;
    Descriptor inotify;
    bool wasLocked = false;
    bool isRecorded = false;
    std::chrono::milliseconds pause = kScanIntervalMin;

    void discardEvents() const
    {
        std::array<char, PIPE_BUF> events{};
        while (::read(inotify.get(), events.data(), events.size()) > 0) { }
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
        discardEvents();
        if (!*key || !store)
            return;
        ::inotify_add_watch(
            inotify.get(), QFile::encodeName(store->path({})).constData(), IN_MOVED_TO);
        const auto begun = threadCpuTime();
        const std::vector<ScannedTree> trees = scanner.scan(config);
        const std::vector<DigestRow> previous = std::exchange(rows, digestsOf(trees, **key, rows));
        // Reading new content is a cost that does not recur.
        if (!scanner.hasHashed())
            pause = std::max(kScanIntervalMin,
                std::chrono::ceil<std::chrono::milliseconds>(
                    (threadCpuTime() - begun) * kScanPauseFactor));
        if ((rows == previous && isRecorded) || QThread::currentThread()->isInterruptionRequested())
            return;
        isRecorded = store->recordVersions(trees).has_value();
        discardEvents(); // That change of the history was our own.
        for (const ScannedTree &tree : trees) {
            if (!tree.entries && rows != previous)
                qCWarning(lcDrivers).noquote() << u"%1 is not compared: %2"_s.arg(
                    shownPath(tree.listed.path), tree.entries.error().text());
        }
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
    }
    if (config::listedPaths(m_work->config).empty()) {
        if (!std::exchange(m_digests.rows, {}).empty())
            m_onChanged();
        return;
    }
    m_worker.reset(QThread::create([work = m_work] { work->scan(); }));
    QObject::connect(m_worker.get(), &QThread::finished, &m_timer, [this] { finishScan(); });
    m_worker->start();
}

void FileMonitor::finishScan()
{
    m_worker.release()->deleteLater();
    m_timer.start(m_nextConfig || m_work->wasLocked ? kLockedStoreRetry : m_work->pause);
    m_syncWatch.setSocket(m_work->inotify.get());
    m_syncWatch.setEnabled(true);
    if (std::exchange(m_digests.rows, m_work->rows) != m_work->rows)
        m_onChanged();
}

} // namespace clustd::files
