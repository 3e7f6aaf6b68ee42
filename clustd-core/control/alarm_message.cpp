#include "control/alarm_message.h"

#include <QStringList>

#include <algorithm>

namespace clustd::control {

namespace {

constexpr QLatin1StringView kRemedyLabel(". To fix: ");

} // namespace

QString AlarmMessage::text() const
{
    return remedy.isEmpty() ? fact : fact + kRemedyLabel + remedy;
}

AlarmMessage AlarmMessage::fromText(const QString &text, const QString &remedy)
{
    const QString suffix = kRemedyLabel + remedy;
    if (remedy.isEmpty() || text == suffix || !text.endsWith(suffix))
        return text;
    return {text.chopped(suffix.size()), remedy};
}

AlarmMessage AlarmMessage::guessFromText(const QString &text)
{
    const QStringList parts = text.split(kRemedyLabel);
    return fromText(text, parts.size() == 2 ? parts.last() : QString());
}

AlarmMessage AlarmMessage::fromStd(
    const std::string &fact, const std::string &remedy, const std::vector<std::string> &drivers)
{
    AlarmMessage message{QString::fromStdString(fact), QString::fromStdString(remedy)};
    for (const std::string &driver : drivers)
        message.drivers += QString::fromStdString(driver);
    return message;
}

std::vector<std::string> AlarmMessage::driversAsStd() const
{
    std::vector<std::string> names;
    names.reserve(std::size_t(drivers.size()));
    for (const QString &driver : drivers)
        names.push_back(driver.toStdString());
    return names;
}

AlarmMessage AlarmMessage::join(const QList<AlarmMessage> &messages, QStringView separator)
{
    if (messages.isEmpty())
        return {};
    const bool hasEarlierRemedy = std::any_of(messages.begin(), messages.end() - 1,
        [](const AlarmMessage &one) { return !one.remedy.isEmpty(); });
    QStringList facts;
    QStringList drivers;
    for (const AlarmMessage &one : messages) {
        facts += hasEarlierRemedy ? one.text() : one.fact;
        drivers += one.drivers;
    }
    drivers.removeDuplicates();
    return {facts.join(separator), hasEarlierRemedy ? QString() : messages.last().remedy, drivers};
}

} // namespace clustd::control
