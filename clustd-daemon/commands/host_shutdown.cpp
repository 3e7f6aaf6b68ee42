#include "commands/host_update.h"
#include "commands/measured_switchover.h"
#include "commands/updated_host.h"
#include "control/successors.h"
#include "output.h"
#include "util/find_by.h"

#include <QDeadlineTimer>

#include <thread>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A PgBouncer that begins to stop while a move has paused it would not stop, because it takes the
/// RESUME for a cancellation. The move therefore comes first. If it fails, clustd's stop hands
/// over.
void moveAheadOfPoolers(const HostInstance &instance, const control::NodeRow &self)
{
    const auto session = instance.connect();
    if (!session || self.state != u"active"
        || findBy(self.drivers, &control::DriverRow::type, u"pgbouncer"_s) == nullptr)
        return;
    const auto moved
        = moveMeasured(**session, {{u"reason"_s, u"the host is shutting down"_s}}, kWaitDefault);
    if (!moved)
        printNote(moved.error().message);
}

} // namespace

/// Nothing may keep the host from shutting down, so every failure is only a note.
ExitCode announceShutdown(const Arguments &arguments)
{
    std::vector<HostInstance> announced;
    std::vector<control::NodeRow> rows;
    bool hasLeftBefore = true;
    for (const HostInstance &instance :
        findHostInstances(arguments).value_or(std::vector<HostInstance>())) {
        if (const Result<void> sent = instance.send(u"shut_down"_s); !sent) {
            printNote(sent.error().text());
            continue;
        }
        announced.push_back(instance);
        rows.push_back(selfOf(instance.status()));
        hasLeftBefore = hasLeftBefore && control::holdsTurn(rows.back());
    }
    // A host that has its turn has already waited for its requests.
    const QDeadlineTimer requestsEnd(
        hasLeftBefore ? std::chrono::milliseconds() : longestDrainOf(announced));
    for (std::size_t i = 0; i < announced.size(); ++i)
        moveAheadOfPoolers(announced[i], rows[i]);
    std::this_thread::sleep_for(requestsEnd.remainingTimeAsDuration());
    return ExitCode::Done;
}

} // namespace clustd::daemon
