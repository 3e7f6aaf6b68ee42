#include "node/changes/config_reloader.h"

#include "config/config_differences.h"

#include <QCborArray>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Limits how long a reload waits for the preflight check of the new drivers, because an external
/// program that the check runs may hang.
constexpr std::chrono::seconds kPreflightTimeout{3};

} // namespace

ConfigReloader::ConfigReloader(const OwnMachine &self, const DriverRollout &rollout,
    mastership::Services &services, EventLog &events, Alarms &alarms, ReadConfigFunction reread,
    ApplyConfigFunction apply, MoveCheck checkMove)
    : m_self(self)
    , m_rollout(rollout)
    , m_services(services)
    , m_events(events)
    , m_alarms(alarms)
    , m_configReader(std::move(reread))
    , m_applyConfig(std::move(apply))
    , m_checkMove(std::move(checkMove))
{
    connect(&services, &mastership::Services::said, this, [this](const drivers::News &report) {
        const auto *preflight = drivers::newsOf<drivers::FreshExamined>(report);
        if (preflight == nullptr)
            return;
        if (std::exchange(m_preflight, Preflight::Idle) == Preflight::Running)
            handlePreflightResult(preflight->missingPrerequisites);
        else if (m_configAwaitingPreflight)
            startPreflight();
    });
}

void ConfigReloader::reload(bool isDryRun, ReloadResultHandler onFinished)
{
    if (!m_configReader)
        return onFinished(
            fail(ErrorCode::Refused, {}, u"this daemon has no configuration file to reload"_s));
    m_pendingReloads.push_back({isDryRun, std::move(onFinished)});
    if (m_pendingReloads.size() == 1)
        readConfig();
}

void ConfigReloader::look()
{
    if (!m_configAwaitingPreflight || m_self.clock.now() < m_preflightDeadline)
        return;
    m_preflight = Preflight::TimedOut;
    handlePreflightResult({});
}

void ConfigReloader::readConfig()
{
    m_configReader(m_pendingReloads.front().isDryRun,
        [this](const Result<FreshConfig> &newConfig) { handleConfigRead(newConfig); });
}

void ConfigReloader::handleConfigRead(const Result<FreshConfig> &newConfig)
{
    if (!newConfig)
        return finishReload(fail(newConfig.error()));
    m_checkMove(newConfig->config, [this, fresh = *newConfig](const QString &refusal) {
        if (refusal.isEmpty())
            return checkDrivers(fresh);
        finishReload(fail(ErrorCode::Refused, u"cluster.role"_s,
            u"this machine is master, and would hand over in its new role, but "_s + refusal));
    });
}

void ConfigReloader::checkDrivers(const FreshConfig &newConfig)
{
    if (!m_services.isActive() || m_self.advise
        || newConfig.config.drivers == m_self.config.drivers)
        return finishReload(acceptConfig(newConfig));
    m_configAwaitingPreflight = newConfig;
    startPreflight();
}

/// A result does not say which request it answers, so a check that has timed out must end first.
void ConfigReloader::startPreflight()
{
    m_preflightDeadline = m_self.clock.now() + kPreflightTimeout;
    if (m_preflight == Preflight::TimedOut)
        return;
    m_preflight = Preflight::Running;
    m_services.examineFresh(m_configAwaitingPreflight->config.drivers);
}

/// Continues a reload after the preflight check of the new drivers.
/// @param problems the problems that the check found; empty if it found none or timed out
void ConfigReloader::handlePreflightResult(const QString &problems)
{
    const std::optional<FreshConfig> newConfig
        = std::exchange(m_configAwaitingPreflight, std::nullopt);
    if (!newConfig)
        return;
    if (problems.isEmpty())
        return finishReload(acceptConfig(*newConfig));
    finishReload(fail(ErrorCode::Refused, u"drivers"_s,
        u"the new drivers cannot run on this machine, which is master, so nothing was changed: "_s
            + problems));
}

void ConfigReloader::finishReload(const Result<QStringList> &result)
{
    if (!result && !m_pendingReloads.front().isDryRun)
        m_events.record(EventKind::ConfigRefused, {{u"text"_s, result.error().text()}});
    // Remove the request from the queue only after its callback has run. If the callback requests
    // another reload, that reload is then queued instead of started recursively.
    m_pendingReloads.front().onFinished(result);
    m_pendingReloads.pop_front();
    if (!m_pendingReloads.empty())
        readConfig();
}

QStringList ConfigReloader::acceptConfig(const FreshConfig &newConfig)
{
    QStringList lines;
    bool needsRestart = false;
    m_changedKeys.clear();
    // Compare the new configuration with the last accepted one. m_self.config lacks any driver
    // settings that were accepted but have not taken effect yet, so take the drivers from
    // m_rollout.
    config::Config accepted = m_self.config;
    accepted.drivers = m_rollout.acceptedDrivers();
    for (const config::Difference &difference :
        config::configDifferences(accepted, newConfig.config)) {
        lines << difference.text();
        m_changedKeys += difference.key;
        needsRestart = needsRestart || difference.needsRestart;
    }
    if (m_pendingReloads.front().isDryRun)
        return lines;
    newConfig.markAccepted();
    needsRestart = m_applyConfig(newConfig.config, lines) || needsRestart;
    m_alarms.set(false, u"config-invalid"_s, m_self.id(), {});
    m_events.record(EventKind::ConfigReloaded, {{u"changes"_s, QCborArray::fromStringList(lines)}});
    m_alarms.set(needsRestart, u"restart-required"_s, m_self.id(),
        {u"some changed settings take effect only after a restart"_s,
            u"restart clustd on this machine; restart several machines one at a time, the "
            u"master last"_s});
    return lines;
}

} // namespace clustd::node
