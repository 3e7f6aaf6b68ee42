#include "commands/drill_drivers.h"

#include "control/client_outage.h"
#include "drivers/contract/duty.h"
#include "provisioning/programs.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Each start ends by its own timeout. The slowest known provider needs this long for a move.
constexpr std::chrono::seconds kProviderMoveMax{90};

const control::AlarmRow *findAlarmOf(
    const control::ClusterStatus &status, const QString &id, QLatin1StringView code)
{
    const auto found = std::ranges::find_if(status.alarms,
        [&](const control::AlarmRow &alarm) { return alarm.node == id && alarm.code == code; });
    return found != status.alarms.end() ? &*found : nullptr;
}

} // namespace

QString awaitDriverStarts(ControlSession &session, const QString &id,
    const control::ClusterStatus &before, std::chrono::milliseconds wait)
{
    const control::NodeRow *previous = before.find(before.master.value_or(QString()));
    QString trouble;
    const auto isDecided = [&] {
        const Result<control::ClusterStatus> status = session.status();
        const control::NodeRow *master = status ? status->find(id) : nullptr;
        if (master == nullptr || previous == nullptr || (status->active && status->master != id))
            return true;
        trouble.clear();
        for (const control::DriverRow &row : master->drivers) {
            const auto *same = findBy(previous->drivers, &control::DriverRow::name, row.name);
            // A `check` driver starts nothing, and --ignore-redundancy lets it fail.
            if (row.type == u"check" || same == nullptr || !same->isUp()
                || (row.isUp() && row.healthy))
                continue;
            trouble = row.healthy ? u"%1 did not start on %2 in time"_s.arg(row.name, id)
                                  : u"%1 failed on %2: %3"_s.arg(row.name, id, row.detail);
            return !row.healthy;
        }
        if (const auto *alarm = findAlarmOf(*status, id, control::kUnconfirmedAssignmentAlarm))
            trouble = u"%1: %2"_s.arg(id, alarm->text);
        return true;
    };
    static_cast<void>(provisioning::waitUntil(isDecided, wait + kProviderMoveMax));
    return trouble;
}

bool failsPreflight(ControlSession &session, const QString &id)
{
    const Result<control::ClusterStatus> status = session.status();
    return status && findAlarmOf(*status, id, drivers::kCannotServeAlarm) != nullptr;
}

} // namespace clustd::daemon
