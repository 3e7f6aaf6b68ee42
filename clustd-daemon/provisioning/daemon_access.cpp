#include "provisioning/daemon_access.h"

#include <QCborArray>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

Result<QCborMap> DaemonAccess::request(
    const QString &method, const QCborMap &params, std::chrono::milliseconds timeout)
{
    const Answer answer = sendRequest({}, method, params, timeout);
    if (!answer)
        return fail(control::toError(answer.error(), {}));
    return *answer;
}

Result<control::ClusterStatus> DaemonAccess::status(const QUrl &machine)
{
    const Answer answer = sendRequest(machine, u"get_cluster"_s, {}, kDefaultRequestTimeout);
    if (!answer)
        return fail(control::toError(answer.error(), machine.toString()));
    return control::statusFromCbor(*answer);
}

QStringList toStringListFromCbor(const QCborValue &value)
{
    QStringList texts;
    for (const QCborValue one : value.toArray())
        texts += one.toString();
    return texts;
}

QStringList changedKeysIn(const QCborMap &reply)
{
    return toStringListFromCbor(reply.value(u"keys"_s));
}

std::optional<QString> maintenanceEndReason(const QCborMap &events, const QString &machine)
{
    std::optional<QString> reason;
    for (const QCborValue value : events.value(u"entries"_s).toArray()) {
        const Result<control::EventEntry> entry = control::eventFromCbor(value.toMap());
        if (!entry || entry->node != machine)
            continue;
        if (entry->event == u"maintenance-on") {
            reason.reset();
        } else if (entry->event == u"maintenance-off") {
            reason = entry->detail.value(u"reason"_s).toString();
            if (reason->isEmpty())
                reason
                    = entry->detail.value(u"by"_s).toString() + u" ran 'clustd maintenance off'"_s;
        }
    }
    return reason;
}

const control::AlarmRow *findPendingAdmissionAlarm(
    const control::ClusterStatus &status, const QString &machine)
{
    const auto found
        = std::ranges::find_if(status.alarms, [&machine](const control::AlarmRow &alarm) {
              return alarm.code == u"admission-waits" && alarm.node == machine;
          });
    return found == status.alarms.end() ? nullptr : &*found;
}

} // namespace clustd::provisioning
