#include "drivers/postgresql/replica/master_probe.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::milliseconds kMasterProbeInterval{1000};
constexpr int kUnansweredPollsMax = 10;

/// A server that refuses the query or a new connection may still serve a repair, unless it is
/// starting or stopping.
bool isRefusalOfRunningServer(const QString &error)
{
    return error.startsWith("ERROR:"_L1)
        || (error.contains("FATAL:"_L1) && !error.contains("the database system is"_L1));
}

} // namespace

MasterProbe::MasterProbe(
    const SqlSession::Factory &newSession, std::function<bool()> isNeeded, QObject *parent)
    : QObject(parent)
    , m_session(*newSession(this))
    , m_isNeeded(std::move(isNeeded))
    , m_timer(this)
{
    m_timer.setInterval(kMasterProbeInterval);
    connect(&m_timer, &QTimer::timeout, this, &MasterProbe::poll);
}

void MasterProbe::start()
{
    if (!m_timer.isActive())
        m_timer.start();
}

void MasterProbe::stop()
{
    m_timer.stop();
    m_session.close({});
    m_unansweredPolls = 0;
}

void MasterProbe::poll()
{
    if (!m_isNeeded()) {
        m_unansweredPolls = 0;
        return m_session.close({});
    }
    if (m_session.isIdle())
        m_session.runQuery(queries::masterServerState(), kMasterProbeInterval * kUnansweredPollsMax,
            [this](const Result<queries::MasterServerState> &state) {
                if (state ? state->isPromoted : isRefusalOfRunningServer(state.error().what))
                    m_unansweredPolls = 0;
                if (state && state->isPromoted)
                    Q_EMIT primaryAnswered(*state);
            });
    if (++m_unansweredPolls > kUnansweredPollsMax)
        Q_EMIT primaryLost();
}

} // namespace clustd::drivers
