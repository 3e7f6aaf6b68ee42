#include "control/event_names.h"

#include "control/alarm_table.h"

#include <algorithm>
#include <array>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

struct Renamed
{
    QStringView before;
    QStringView now;
};

constexpr std::array kRenamed{
    Renamed{u"service-sick", u"service-unhealthy"},
    Renamed{u"service-well", u"service-healthy"},
    Renamed{u"switchover-asked", u"switchover-requested"},
    Renamed{u"drivers-not-right", u"cleanup-incomplete"},
    Renamed{u"voter-set-differs", u"voter-set-mismatch"},
    Renamed{u"id-differs", u"id-mismatch"},
    Renamed{u"role-differs", u"role-mismatch"},
    Renamed{u"access-differs", u"access-mismatch"},
    Renamed{u"id-twice", u"duplicate-entry"},
    Renamed{u"stranger", u"unknown-machine"},
    Renamed{u"guard-silent", u"guard-unresponsive"},
    Renamed{u"higher-heartbeat", u"two-masters"},
    Renamed{u"term-damaged", u"invalid-term"},
    Renamed{u"restart-needed", u"restart-required"},
    Renamed{u"config-faulty", u"config-invalid"},
    Renamed{u"state-deleted", u"state-disk"},
    Renamed{u"false-lease", u"two-masters"},
};

} // namespace

QString presentName(const QString &name)
{
    const auto renamed = std::find_if(kRenamed.begin(), kRenamed.end(),
        [&name](const Renamed &one) { return one.before == name; });
    return renamed == kRenamed.end() ? name : renamed->now.toString();
}

const QStringList &eventNames()
{
    static const QStringList names = [] {
        QStringList all;
        for (int i = 0; i < int(EventKind::Other); ++i)
            all += QString::fromLatin1(nameOf(EventKind(i)).name);
        all.removeDuplicates();
        return all;
    }();
    return names;
}

const QStringList &alarmCodes()
{
    static const QStringList codes = [] {
        QStringList all;
        for (const AlarmText &alarm : alarmTable())
            all += alarm.code;
        return all;
    }();
    return codes;
}

void usePresentNames(EventEntry &entry)
{
    entry.event = presentName(entry.event);
    if (entry.event != u"alarm" && entry.event != u"alarm-cleared")
        return;
    const QString code = entry.detail[u"code"_s].toString();
    if (const QString present = presentName(code); present != code)
        entry.detail[u"code"_s] = present;
}

EventKind kindOf(const EventEntry &entry)
{
    const QCborValue reason = entry.detail.value(u"reason"_s);
    const EventKind kind = eventKindOf(entry.event.toStdString(), reason.toString().toStdString());
    // Journals of before, and machines that are not updated yet, give the reason in the text alone.
    const bool isTextAlone = kind == EventKind::MasterLost && !reason.isString();
    return isTextAlone && entry.detail.value(u"text"_s).toString().contains(u": released -> "_s)
        ? EventKind::MasterReleased
        : kind;
}

} // namespace clustd::control
