#include "runner/remote_config.h"

#include "logging.h"
#include "runner/kept_config.h"
#include "util/assert.h"
#include "util/clock.h"

#include <utility>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Together with the preflight check of new drivers, this fits into the 8 s that commands wait.
constexpr std::chrono::seconds kConfigReadTimeout{4};

} // namespace

RemoteConfig::RemoteConfig(runner::RunnerLine &line)
    : m_line(line)
{
    connect(&line, &runner::RunnerLine::heard, this, [this](const runner::FromRunner &message) {
        if (const auto *answer = std::get_if<runner::ConfigRead>(&message))
            onRead(*answer);
        else if (const auto *renewed = std::get_if<runner::FilesRenewed>(&message))
            onRenewed(*renewed);
    });
    m_timeout.setSingleShot(true);
    m_timeout.setInterval(kConfigReadTimeout);
    connect(&m_timeout, &QTimer::timeout, this, [this] {
        finish(m_request->askedAt,
            fail(ErrorCode::System, {}, u"reading the configuration takes too long"_s,
                u"see whether its disk responds, then try again"_s));
    });
}

void RemoteConfig::read(
    bool isDryRun, runner::RemoteServices &services, node::FreshConfig::Handler then)
{
    CLUSTD_ASSERT(!m_request);
    m_request = Request{clusterNow(), &services, std::move(then)};
    m_timeout.start();
    m_line.say(runner::ReadConfig{isDryRun, m_request->askedAt});
}

void RemoteConfig::onRead(const runner::ConfigRead &answer)
{
    if (!m_request || m_request->askedAt != answer.askedAt)
        return;
    if (!answer.faults.isEmpty())
        return finish(answer.askedAt, fail(ErrorCode::Config, {}, answer.faults));
    m_worker.run([content = answer.config] { return KeptConfig::inForce(content); },
        [this, answer, services = m_request->services](
            const std::optional<config::Config> &config) {
            if (!config)
                return finish(answer.askedAt,
                    fail(ErrorCode::System, {}, u"the configuration arrived damaged"_s));
            const auto accept = [this, answer, services, level = config->log.level] {
                m_line.say(runner::AcceptConfig{answer.askedAt});
                services->setDriversRefusal(answer.driversRefusal);
                setLogLevel(level);
            };
            finish(answer.askedAt, node::FreshConfig{*config, accept});
        });
}

void RemoteConfig::onRenewed(const runner::FilesRenewed &renewed)
{
    m_worker.run([content = renewed.config] { return KeptConfig::inForce(content); },
        [this](const std::optional<config::Config> &config) {
            if (config)
                Q_EMIT filesRenewed(*config);
        });
}

/// Does nothing if the request has timed out meanwhile.
void RemoteConfig::finish(Instant askedAt, const Result<node::FreshConfig> &result)
{
    if (!m_request || m_request->askedAt != askedAt)
        return;
    m_timeout.stop();
    std::exchange(m_request, std::nullopt)->then(result);
}

} // namespace clustd::daemon
