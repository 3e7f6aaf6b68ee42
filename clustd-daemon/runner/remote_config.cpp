#include "runner/remote_config.h"

#include "logging.h"
#include "runner/kept_config.h"
#include "util/assert.h"
#include "util/clock.h"

#include <utility>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The time that the runner has to read the configuration file. This time plus the preflight check
/// of new drivers must fit into the 8 s for which a command waits.
constexpr std::chrono::seconds kConfigReadTimeout{4};

} // namespace

RemoteConfig::RemoteConfig(runner::RunnerLine &line, QString file)
    : m_line(line)
    , m_file(std::move(file))
{
    connect(&line, &runner::RunnerLine::heard, this, [this](const runner::FromRunner &message) {
        if (const auto *answer = std::get_if<runner::ConfigRead>(&message))
            onRead(*answer);
        else if (const auto *handout = std::get_if<runner::ConfigReadFor>(&message))
            onReadFor(*handout);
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

void RemoteConfig::readFor(const config::Host &host, const QString &nonce, HandoutHandler then)
{
    Instant askedAt = clusterNow();
    while (m_handouts.contains(askedAt)) // A coarse clock may return the same time twice.
        askedAt += Duration(1);
    m_handouts[askedAt] = {host, std::move(then)};
    m_line.say(runner::ReadConfigFor{host.id, host.name, host.addresses, askedAt, nonce});
    QTimer::singleShot(kConfigReadTimeout, this, [this, askedAt] {
        if (const auto request = m_handouts.extract(askedAt))
            request.mapped().second({});
    });
}

void RemoteConfig::onReadFor(const runner::ConfigReadFor &answer)
{
    const auto request = m_handouts.extract(answer.askedAt);
    if (!request)
        return;
    const auto &[host, then] = request.mapped();
    config::Loaded loaded;
    loaded.host = host;
    loaded.yaml = answer.yaml;
    loaded.file = m_file;
    loaded.asFarAsRead.cluster.isUnlisted = answer.isUnlisted;
    if (answer.id.isEmpty())
        loaded.findings.faults.push_back({answer.line, answer.key, answer.what, answer.remedy});
    else
        loaded.config.emplace().cluster.id = NodeId(answer.id.toStdString());
    then({loaded, answer.admissions, answer.seal});
}

void RemoteConfig::onRenewed(const runner::FilesRenewed &renewed)
{
    m_worker.run([content = renewed.config] { return KeptConfig::inForce(content); },
        [this](const std::optional<config::Config> &config) {
            if (config)
                Q_EMIT filesRenewed(*config);
        });
}

/// Passes the result to the caller of read(). Does nothing if the request has already timed out.
void RemoteConfig::finish(Instant askedAt, const Result<node::FreshConfig> &result)
{
    if (!m_request || m_request->askedAt != askedAt)
        return;
    m_timeout.stop();
    std::exchange(m_request, std::nullopt)->then(result);
}

} // namespace clustd::daemon
