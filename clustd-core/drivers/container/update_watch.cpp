#include "drivers/container/update_watch.h"

#include "util/threads.h"

#include <QPromise>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

constexpr std::chrono::seconds kFirstUpdatePollDelay{5};
constexpr std::chrono::seconds kUpdatePollInterval{15};

UpdateWatch::UpdateWatch(Driver *driver)
    : QObject(driver)
    , m_driver(driver)
    , m_docker(driver->config().own.as<ContainerSettings>(), this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, [this] {
        m_pollTimer.stop();
        m_docker.setReplyTimeout(m_driver->config().timeouts.check);
        m_docker.listContainers({}, [this](const Result<Containers> &found) { compare(found); });
    });
    connect(&m_comparison, &QFutureWatcherBase::resultReadyAt, this, [this] {
        control::DriverRow before;
        control::DriverRow after;
        describe(before);
        std::tie(m_images, m_files) = m_comparison.result();
        describe(after);
        if (before != after)
            Q_EMIT m_driver->rowChanged();
    });
    m_pollTimer.start(kFirstUpdatePollDelay);
}

void UpdateWatch::describe(control::DriverRow &row) const
{
    row.reports.images = m_images.report.images;
    row.reports.imageRenewalCommand = m_images.report.renewalCommand;
    const bool isUp = row.isUp() || row.state == u"starting";
    // On the master, a newer image is the first step of an ordinary update.
    std::optional<Finding> warning = isUp ? std::nullopt : m_images.warning;
    if (m_files.warning && m_files.isUp == isUp)
        warning = m_files.warning;
    if (warning)
        row.alarms[u"image-outdated"_s] = {warning->what, warning->remedy};
}

void UpdateWatch::compare(const Result<Containers> &found)
{
    m_pollTimer.start(kUpdatePollInterval);
    if (!found || m_comparison.isRunning())
        return;
    const ContainerUpdates project = ContainerUpdates::of(
        m_driver->config(), m_driver->scope(), m_docker.composeOptions(), *found);
    // The promise is shared because the pool copies its task, which may outlive this object.
    const auto promise = std::make_shared<QPromise<Comparison>>();
    promise->start();
    m_comparison.setFuture(promise->future());
    ThreadPool::shared().start([promise, project, files = m_files] {
        const Comparison comparison(project.compareImages(), project.followFiles(files));
        promise->addResult(comparison);
        if (comparison.second.inputs != files.inputs)
            project.recordReproducibleServices();
        promise->finish();
    });
}

} // namespace clustd::drivers
