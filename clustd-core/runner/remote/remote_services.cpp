#include "runner/remote/remote_services.h"

#include "util/clock.h"

namespace clustd::runner {

using Kind = election::ServiceCommand::Kind;

namespace {
constexpr int kUnreadMost = 3; ///< Heartbeats
}

RemoteServices::RemoteServices(RunnerLine &line, Term active, Duration heartbeat)
    : m_line(line)
    , m_heartbeat(heartbeat)
    , m_active(active)
{
    connect(&line, &RunnerLine::heard, this, [this](const FromRunner &news) {
        if (const auto *ours = std::get_if<FromServices>(&news))
            std::visit([this](const auto &one) { take(one); }, *ours);
    });
}

void RemoteServices::carryOut(
    const election::ServiceCommand &command, const mastership::Masters &masters)
{
    if (command.kind == Kind::Start)
        m_active = command.token;
    send(Order{command, masters.present, masters.previous});
}

void RemoteServices::moveDeadline(const election::DeadlineMoved &deadline)
{
    if (m_active != deadline.token)
        return;
    countUnread();
    send(MoveDeadline{deadline});
    if (m_unread >= kUnreadMost)
        Q_EMIT hung();
}

void RemoteServices::countUnread()
{
    const Instant now = clusterNow();
    if (now < m_countedAt + m_heartbeat / 2)
        return; // Several answers to one heartbeat may each move it.
    m_unread = m_line.unreadSince() <= m_countedAt + m_heartbeat / 2 ? m_unread + 1 : 0;
    m_countedAt = now;
}

Result<void> RemoteServices::reconfigure(const std::vector<drivers::DriverConfig> & /*drivers*/)
{
    if (!m_driversRefusal.isEmpty())
        return fail(ErrorCode::Config, {}, m_driversRefusal);
    send(TakeDrivers{});
    return {};
}

void RemoteServices::take(const drivers::News &news)
{
    const auto *ended = drivers::newsOf<drivers::ServiceEnded>(news);
    if (ended && m_active == ended->token)
        m_active = {};
    if (const auto *known = drivers::newsOf<drivers::Rows>(news))
        m_rows = known->rows;
    Q_EMIT said(news);
}

} // namespace clustd::runner
