#include "runner/remote_config.h"

#include "logging.h"
#include "runner/kept_config.h"
#include "util/assert.h"
#include "util/clock.h"

#include <utility>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// How long the daemon waits for the runner to read the configuration file. A client waits only 8 s
/// for a whole reload, which also includes the preflight check of new drivers.
constexpr std::chrono::seconds kConfigReadTimeout{4};

} // namespace

RemoteConfig::RemoteConfig(runner::RunnerLine &line, QString file)
    : m_runnerConnection(line)
    , m_configFilePath(std::move(file))
{
    connect(&line, &runner::RunnerLine::heard, this, [this](const runner::FromRunner &message) {
        if (const auto *answer = std::get_if<runner::ConfigRead>(&message))
            handleConfigRead(*answer);
        else if (const auto *handout = std::get_if<runner::ConfigReadFor>(&message))
            handleConfigForJoiningHost(*handout);
        else if (const auto *renewed = std::get_if<runner::FilesRenewed>(&message))
            handleFilesRenewed(*renewed);
    });
    m_readTimeoutTimer.setSingleShot(true);
    m_readTimeoutTimer.setInterval(kConfigReadTimeout);
    connect(&m_readTimeoutTimer, &QTimer::timeout, this, [this] {
        finishReadRequest(m_pendingReadRequest->requestedAt,
            fail(ErrorCode::System, {}, u"reading the configuration takes too long"_s,
                u"check the disk that holds the file, then try again"_s));
    });
}

void RemoteConfig::read(
    bool isDryRun, runner::RemoteServices &services, node::FreshConfig::Handler then)
{
    CLUSTD_ASSERT(!m_pendingReadRequest);
    m_pendingReadRequest = PendingRead{clusterNow(), &services, std::move(then)};
    m_readTimeoutTimer.start();
    m_runnerConnection.say(runner::ReadConfig{isDryRun, m_pendingReadRequest->requestedAt});
}

void RemoteConfig::handleConfigRead(const runner::ConfigRead &answer)
{
    if (!m_pendingReadRequest || m_pendingReadRequest->requestedAt != answer.askedAt)
        return;
    if (!answer.faults.isEmpty())
        return finishReadRequest(answer.askedAt, fail(ErrorCode::Config, {}, answer.faults));
    m_worker.run([content = answer.config] { return KeptConfig::inForce(content); },
        [this, answer, services = m_pendingReadRequest->runnerServicesProxy](
            const std::optional<config::Config> &config) {
            if (!config)
                return finishReadRequest(answer.askedAt,
                    fail(ErrorCode::System, {}, u"the runner sent an unreadable configuration"_s));
            const auto accept = [this, answer, services, level = config->log.level] {
                m_runnerConnection.say(runner::AcceptConfig{answer.askedAt});
                services->setDriversRefusal(answer.driversRefusal);
                setLogLevel(level);
            };
            finishReadRequest(answer.askedAt, node::FreshConfig{*config, accept});
        });
}

void RemoteConfig::readFor(const config::Host &host, const QString &nonce, HandoutHandler then)
{
    Instant requestedAt = clusterNow();
    // requestedAt is the request's ID and must be unique. A coarse clock can return a time twice.
    while (m_joinConfigRequestsByTime.contains(requestedAt))
        requestedAt += Duration(1);
    m_joinConfigRequestsByTime[requestedAt] = {host, std::move(then)};
    m_runnerConnection.say(
        runner::ReadConfigFor{host.id, host.name, host.addresses, requestedAt, nonce});
    QTimer::singleShot(kConfigReadTimeout, this, [this, requestedAt] {
        if (const auto request = m_joinConfigRequestsByTime.extract(requestedAt))
            request.mapped().second({});
    });
}

void RemoteConfig::handleConfigForJoiningHost(const runner::ConfigReadFor &answer)
{
    const auto request = m_joinConfigRequestsByTime.extract(answer.askedAt);
    if (!request)
        return;
    const auto &[host, then] = request.mapped();
    config::Loaded loaded;
    loaded.host = host;
    loaded.yaml = answer.yaml;
    loaded.file = m_configFilePath;
    loaded.asFarAsRead.cluster.isUnlisted = answer.isUnlisted;
    if (answer.id.isEmpty())
        loaded.findings.faults.push_back({answer.line, answer.key, answer.what, answer.remedy});
    else
        loaded.config.emplace().cluster.id = NodeId(answer.id.toStdString());
    then({loaded, answer.admissions, answer.seal});
}

void RemoteConfig::handleFilesRenewed(const runner::FilesRenewed &renewed)
{
    m_worker.run([content = renewed.config] { return KeptConfig::inForce(content); },
        [this](const std::optional<config::Config> &config) {
            if (config)
                Q_EMIT filesRenewed(*config);
        });
}

/// Passes the result to the caller of read(). Does nothing if the request has already timed out.
void RemoteConfig::finishReadRequest(Instant requestedAt, const Result<node::FreshConfig> &result)
{
    if (!m_pendingReadRequest || m_pendingReadRequest->requestedAt != requestedAt)
        return;
    m_readTimeoutTimer.stop();
    std::exchange(m_pendingReadRequest, std::nullopt)->resultHandler(result);
}

} // namespace clustd::daemon
