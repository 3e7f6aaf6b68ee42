#include "notify/occasion.h"

#include "control/event_names.h"

#include <QCborArray>

#include <algorithm>
#include <array>

namespace clustd::notify {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array kOccasions{Occasion::NewMaster, Occasion::NoMaster, Occasion::ProtectionLost,
    Occasion::ProtectionRegained, Occasion::Alarm, Occasion::Test};

} // namespace

QString toText(Occasion occasion)
{
    switch (occasion) {
    case Occasion::NewMaster:
        return u"new-master"_s;
    case Occasion::NoMaster:
        return u"no-master"_s;
    case Occasion::ProtectionLost:
        return u"protection-lost"_s;
    case Occasion::ProtectionRegained:
        return u"protection-regained"_s;
    case Occasion::Alarm:
        return u"alarm"_s;
    case Occasion::Test:
        return u"test"_s;
    }
    return {};
}

QCborMap toDetail(const News &news)
{
    QCborMap detail{{u"occasion"_s, toText(news.occasion)}};
    if (!news.master.isEmpty())
        detail[u"master"_s] = news.master;
    QCborArray alarms;
    for (const control::AlarmRow &alarm : news.alarms)
        alarms.append(alarm.code + u' ' + alarm.node);
    if (!alarms.isEmpty())
        detail[u"alarms"_s] = alarms;
    return detail;
}

std::optional<News> newsOf(const control::EventEntry &entry)
{
    if (control::kindOf(entry) != EventKind::Notified)
        return std::nullopt;
    const QString word = entry.detail[u"occasion"_s].toString();
    const auto occasion = std::find_if(kOccasions.begin(), kOccasions.end(),
        [&word](Occasion one) { return toText(one) == word; });
    if (occasion == kOccasions.end() || *occasion == Occasion::Test)
        return std::nullopt;
    News news;
    news.occasion = *occasion;
    news.master = entry.detail[u"master"_s].toString();
    const QCborArray alarms = entry.detail[u"alarms"_s].toArray();
    for (const QCborValue alarm : alarms) {
        const QString text = alarm.toString();
        news.alarms.push_back({text.section(u' ', 0, 0), text.section(u' ', 1), {}});
    }
    return news;
}

} // namespace clustd::notify
