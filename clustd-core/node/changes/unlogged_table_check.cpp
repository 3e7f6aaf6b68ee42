#include "node/changes/unlogged_table_check.h"

#include "drivers/contract/unlogged_tables_report.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

UnloggedTableCheck::UnloggedTableCheck(
    mastership::Services &services, const Clock &clock, std::chrono::milliseconds timeout)
    : m_services(services)
    , m_clock(clock)
    , m_timer(this)
{
    m_timer.setSingleShot(true);
    m_timer.setInterval(timeout);
    connect(&m_timer, &QTimer::timeout, this, &UnloggedTableCheck::finish);
    connect(&services, &mastership::Services::said, this, &UnloggedTableCheck::handleReport);
}

void UnloggedTableCheck::run(const Then &then)
{
    const auto isWorkingPrimary = [](const control::DriverRow &row) {
        return row.type == u"postgresql" && row.state == u"promoted" && row.healthy;
    };
    if (std::ranges::none_of(m_services.drivers(), isWorkingPrimary))
        return then({});
    m_waiting.push_back(then);
    if (m_timer.isActive())
        return;
    m_timer.start();
    m_tables.clear();
    m_askedAt = m_clock.now();
    m_services.tell(drivers::AwaitPreflight{m_askedAt});
}

QString UnloggedTableCheck::describeRefusal(const QString &loss)
{
    return loss
        + u". To accept the loss of their rows, add 'accept_unlogged_loss: true' to the postgresql "
          u"driver, and run 'clustd apply'"_s;
}

void UnloggedTableCheck::handleReport(const drivers::News &news)
{
    const auto report = drivers::UnloggedTablesReport::fromNews(news);
    if (report)
        m_tables = report->tables;
    // A server that has just stopped sends no report.
    const auto *finished = drivers::newsOf<drivers::PreflightFinished>(news);
    if ((report && report->isFinal) || (finished != nullptr && finished->askedAt == m_askedAt))
        finish();
}

void UnloggedTableCheck::finish()
{
    m_timer.stop();
    const QString loss = m_tables.isEmpty()
        ? QString()
        : u"a change of master empties unlogged tables, such as "_s + m_tables.join(u", "_s);
    for (const Then &then : std::exchange(m_waiting, {}))
        then(loss);
}

} // namespace clustd::node
