#include "notify/notification.h"

#include "control/client_outage.h"
#include "control/diagnosis.h"
#include "control/event_filter.h"
#include "control/failover_slot_alarm.h"
#include "control/output.h"
#include "control/printable.h"
#include "control/status_text.h"
#include "control/text_table.h"
#include "control/verdict.h"
#include "util/escaped_text.h"
#include "util/find_by.h"
#include "util/words.h"

#include <algorithm>

namespace clustd::notify {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;

namespace {

constexpr qsizetype kSubjectMax = 250;
constexpr qsizetype kTextMax = 16 * 1024;
constexpr std::size_t kEventsShown = 20;

QString cut(const QString &text, qsizetype most)
{
    if (text.size() <= most)
        return text;
    const qsizetype end = most - 3;
    return text.left(text[end - 1].isHighSurrogate() ? end - 1 : end) + u"..."_s;
}

/// Returns the worst problem and its remedy. A failover slot that is still being copied needs no
/// action, and gets its own notification if it takes too long.
QString remedy(const ClusterStatus &status)
{
    const control::Diagnosis diagnosis
        = control::diagnose(control::withoutSlotNotReadyAlarms(status));
    const control::Problem *worst = diagnosis.worst();
    return worst ? worst->cause + u". "_s + worst->remedy : u"nothing to do"_s;
}

QString newMasterText(const News &news, const ClusterStatus &status)
{
    const QString moment = control::momentText(status.since); // Empty: it is not known yet
    const QString &cause = status.masterChangeCause;
    const QString why = cause.isEmpty() ? QString() : u": "_s + cause;
    if (news.former.isEmpty())
        return u"%1 is master%2, after a period with no master%3; %4"_s.arg(
            news.master, moment.isEmpty() ? QString() : u" since "_s + moment, why, remedy(status));
    return u"%1 took over from %2%3%4; %5"_s.arg(news.master, news.former.last(),
        moment.isEmpty() ? QString() : u" at "_s + moment, why, remedy(status));
}

QString noMasterText(const ClusterStatus &status, const QString &since)
{
    const QString doubt = control::isCutOff(status) ? u", unless the others have one"_s : QString();
    return u"no master since %1: %2"_s.arg(since + doubt, remedy(status));
}

QString alarmText(const News &news)
{
    const QString span = control::spanText(news.standing / std::chrono::seconds(1));
    if (news.alarms.size() == 1)
        return u"alarm %1 on %2 has lasted %3: %4"_s.arg(
            news.alarms.front().code, news.alarms.front().node, span, news.alarms.front().text);
    QStringList names;
    for (const control::AlarmRow &alarm : news.alarms)
        names += u"%1 on %2"_s.arg(alarm.code, alarm.node);
    return u"%1 alarms have lasted %2: %3; see the remedies below"_s.arg(news.alarms.size())
        .arg(span, names.join(u", "_s));
}

QString subjectOf(const News &news, const ClusterStatus &status, const QDateTime &now)
{
    const QString since = control::momentText(
        control::eventTime(now.addMSecs(-(news.standing / std::chrono::milliseconds(1)))));
    switch (news.occasion) {
    case Occasion::NewMaster:
        return newMasterText(news, status);
    case Occasion::NoMaster:
        return noMasterText(status, since);
    case Occasion::ProtectionLost:
        return u"can lose no more machines since %1: %2"_s.arg(since, remedy(status));
    case Occasion::ProtectionRegained:
        return u"redundancy restored at %3: can lose %1 more %2; %4"_s.arg(status.canLose)
            .arg(status.canLose == 1 ? u"machine"_s : u"machines"_s, since, remedy(status));
    case Occasion::Alarm:
        if (const control::OutageRow *outage = control::clientOutageOf(status);
            outage && findBy(news.alarms, &control::AlarmRow::code, outage->code))
            return u"NOT SERVED since %1: %2"_s.arg(
                control::momentText(outage->since), remedy(status));
        return alarmText(news);
    case Occasion::Test:
        return u"test notification from %1; nothing to do"_s.arg(status.self);
    }
    return {};
}

QString eventLines(const std::deque<control::EventEntry> &events)
{
    const control::EventFilter filter{.severity = Severity::Info};
    std::vector<control::EventEntry> newest;
    for (auto it = events.rbegin(); it != events.rend() && newest.size() < kEventsShown; ++it) {
        if (filter.matches(*it))
            newest.push_back(control::withholdOutput(*it));
    }
    control::sortByTime(newest);
    QString text;
    for (const control::EventEntry &entry : newest)
        text += control::eventLine(entry) + u'\n';
    return text;
}

} // namespace

Notification compose(const News &news, const ClusterStatus &status,
    const std::deque<control::EventEntry> &events, const QDateTime &now)
{
    Notification result;
    result.occasion = news.occasion;
    result.cluster = status.cluster;
    result.node = status.self;
    result.master = status.master.value_or(QString());
    result.previousMaster = news.former.value(news.former.size() - 1);
    result.term = status.term;
    result.subject = status.cluster + u": "_s + subjectOf(news, status, now);
    result = restrained(result);
    result.text = u"%1\n\nclustd status on %2:\n\n%3\nThe last events:\n\n%4"_s.arg(result.subject,
        status.self, control::statusText(control::withholdOutput(status), now), eventLines(events));
    return restrained(result);
}

Notification restrained(Notification notification)
{
    notification.subject = cut(control::printable(notification.subject), kSubjectMax);
    notification.text = cut(visibleLines(notification.text), kTextMax);
    for (QString *name : {&notification.cluster, &notification.node, &notification.master,
             &notification.previousMaster}) {
        if (!isName(*name))
            name->clear();
    }
    return notification;
}

} // namespace clustd::notify
