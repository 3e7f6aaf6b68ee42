#include "notify/notification.h"

#include "control/client_outage.h"
#include "control/event_filter.h"
#include "control/output.h"
#include "control/status_text.h"
#include "control/text_table.h"
#include "control/verdict.h"
#include "notify/planned_work.h"
#include "util/duration_text.h"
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

/// Returns the worst problem and its remedy.
QString remedy(const News &news, const ClusterStatus &status)
{
    const std::vector<control::Problem> problems = problemsToActOn(status, news.planned);
    return problems.empty() ? u"nothing to do"_s
                            : problems.front().cause + u". "_s + problems.front().remedy;
}

QString newMasterText(const News &news, const ClusterStatus &status)
{
    const QString moment = control::momentText(status.since); // Empty: it is not known yet
    const QString &cause = status.masterChangeCause;
    const QString why = cause.isEmpty() ? QString() : u": "_s + cause;
    if (news.former.isEmpty())
        return u"%1 is master%2, after a period with no master%3; %4"_s.arg(news.master,
            moment.isEmpty() ? QString() : u" since "_s + moment, why, remedy(news, status));
    return u"%1 took over from %2%3%4; %5"_s.arg(news.master, news.former.last(),
        moment.isEmpty() ? QString() : u" at "_s + moment, why, remedy(news, status));
}

QString noMasterText(const News &news, const ClusterStatus &status, const QString &since)
{
    const QString doubt = control::isCutOff(status) ? u", unless the others have one"_s : QString();
    return u"no master since %1: %2"_s.arg(since + doubt, remedy(news, status));
}

QString alarmText(const News &news)
{
    const QString span = readableDuration(std::chrono::floor<std::chrono::seconds>(news.standing));
    if (news.alarms.size() == 1 && news.alarms.front().code == PlannedWork::kUnfinishedCode)
        return news.alarms.front().text;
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
        return noMasterText(news, status, since);
    case Occasion::ProtectionLost:
        return u"can lose no more machines since %1: %2"_s.arg(since, remedy(news, status));
    case Occasion::ProtectionRegained:
        return u"redundancy restored at %3: can lose %1 more %2; %4"_s.arg(status.canLose)
            .arg(status.canLose == 1 ? u"machine"_s : u"machines"_s, since, remedy(news, status));
    case Occasion::Alarm:
        if (const control::OutageRow *outage = control::clientOutageOf(status);
            outage && findBy(news.alarms, &control::AlarmRow::code, outage->code))
            return u"NOT SERVED since %1: %2"_s.arg(
                control::momentText(outage->since), remedy(news, status));
        return alarmText(news);
    case Occasion::Test:
        return u"test notification from %1; nothing to do"_s.arg(status.self);
    }
    return {};
}

/// The status advises ending a maintenance, so it is left out while that goes as planned.
QString statusLines(const News &news, const ClusterStatus &status, const QDateTime &now)
{
    if (news.alarms.empty() && !news.planned.isEmpty()
        && problemsToActOn(status, news.planned).empty())
        return u"The maintenance of %1 is going as planned.\n"_s.arg(news.planned.join(u", "_s));
    return u"clustd status on %1:\n\n%2"_s.arg(
        status.self, control::statusText(control::withholdOutput(status), now));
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
    result.text = u"%1\n\n%2\nThe last events:\n\n%3"_s.arg(
        result.subject, statusLines(news, status, now), eventLines(events));
    return restrained(result);
}

Notification restrained(Notification notification)
{
    notification.subject = cut(printable(notification.subject), kSubjectMax);
    notification.text = cut(visibleLines(notification.text), kTextMax);
    for (QString *name : {&notification.cluster, &notification.node, &notification.master,
             &notification.previousMaster}) {
        if (!isName(*name))
            name->clear();
    }
    return notification;
}

} // namespace clustd::notify
