#include "drivers/chain/mount_watch.h"

#include "drivers/contract/mount_provider.h"
#include "util/mount_table.h"

#include <QFile>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Later drivers wait for the first probe, and OCF agents advise much longer check timeouts.
constexpr Duration kMountProbeTimeoutMax = std::chrono::seconds(5);

} // namespace

MountWatch::MountWatch(const Driver &driver, QObject *parent)
    : QObject(parent)
    , m_driver(driver)
    , m_probe(this)
    , m_round(this)
{
}

void MountWatch::begin()
{
    if (!mountsOf(m_driver.config()).isEmpty() && !std::exchange(m_isOn, true))
        schedule(Duration::zero());
}

void MountWatch::end()
{
    m_isOn = m_isUsable = m_hasFailed = false;
    m_failures = 0;
    m_round.forget();
    m_probe.cutShort();
    setSlowPath({});
}

void MountWatch::postpone()
{
    if (!m_isOn)
        return;
    m_probe.cutShort();
    schedule(m_driver.config().checkInterval);
}

void MountWatch::schedule(Duration delay)
{
    m_round.forget();
    m_round.limit(delay, [this] { probe(mountsOf(m_driver.config()), {}); });
}

void MountWatch::probe(QStringList paths, const QString &slowPath)
{
    if (paths.isEmpty())
        return finishRound({}, 0, slowPath);
    const DriverConfig &config = m_driver.config();
    const QString path = paths.takeFirst();
    // A driver notices by itself that its own mount is gone, even if clustd's mount namespace hides
    // it. A missing mount gets no retries, because the service now writes into the bare directory.
    if (path != providedMount(config) && !isMountPoint(QFile::encodeName(path)))
        return finishRound(u"nothing is mounted at %1 any more"_s.arg(path), 0, {});
    probeMount(m_probe, config.name, path, std::min(config.timeouts.check, kMountProbeTimeoutMax),
        m_round.whileOn([this, paths, path, slowPath](const MountState &state) {
            if (state.error.isEmpty())
                probe(paths, state.isSlow ? path : slowPath);
            else
                finishRound(state.error, m_driver.config().retries, {});
        }));
}

void MountWatch::finishRound(const QString &error, int retries, const QString &slowPath)
{
    schedule(m_driver.config().checkInterval);
    setSlowPath(slowPath);
    const bool isUsable = error.isEmpty();
    if (!isUsable)
        ++m_failures;
    else if (slowPath.isEmpty()) // A timeout between two errors is no recovery.
        m_failures = 0;
    if (std::exchange(m_isUsable, isUsable) != isUsable)
        Q_EMIT usableChanged();
    if (!isUsable && m_failures > retries && !std::exchange(m_hasFailed, true))
        Q_EMIT failed(error);
    else if (isUsable && slowPath.isEmpty() && std::exchange(m_hasFailed, false))
        Q_EMIT recovered();
}

void MountWatch::setSlowPath(const QString &path)
{
    if (std::exchange(m_slowPath, path) == path)
        return;
    Q_EMIT slowChanged(path.isEmpty()
            ? QString()
            : u"the mount at %1 does not answer. Check its file server and the network"_s.arg(
                path));
}

} // namespace clustd::drivers
