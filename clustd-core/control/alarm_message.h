#pragma once

#include "control/row_fields.h"

#include <QList>
#include <QString>
#include <QStringList>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace clustd::control {

/// What an alarm reports. Thread: any.
struct AlarmMessage
{
    AlarmMessage() = default;
    /// A plain text converts to a message without a remedy.
    AlarmMessage(QString what, QString fix = {}, QStringList about = {})
        : fact(std::move(what))
        , remedy(std::move(fix))
        , drivers(std::move(about))
    {
    }

    QString fact; ///< Empty if there is no alarm. It may quote any foreign text.
    /// A clause that replaces the general advice of the alarm table, unless it is empty.
    QString remedy;
    QStringList drivers; ///< The drivers whose faults `fact` lists.

    [[nodiscard]] bool isEmpty() const { return fact.isEmpty(); }
    [[nodiscard]] AlarmMessage prefixed(const QString &prefix) const
    {
        return {prefix + fact, remedy, drivers};
    }
    /// Attributes the message to @p driver, whose name then begins the fact.
    [[nodiscard]] AlarmMessage ofDriver(const QString &driver) const
    {
        return {driver + QStringLiteral(": ") + fact, remedy, {driver}};
    }
    [[nodiscard]] std::vector<std::string> driversAsStd() const;
    /// Returns the form for logs, events and earlier releases: "FACT. To fix: REMEDY".
    [[nodiscard]] QString text() const;

    /// Reverses text() where the remedy is known.
    [[nodiscard]] static AlarmMessage fromText(const QString &text, const QString &remedy);
    /// Reverses text() for a source without fields, such as an earlier release or a stored event.
    /// The result is wrong if the fact contains the label.
    [[nodiscard]] static AlarmMessage guessFromText(const QString &text);
    [[nodiscard]] static AlarmMessage fromStd(const std::string &fact, const std::string &remedy,
        const std::vector<std::string> &drivers = {});
    /// Merges @p messages. Unless only the last one has a remedy, the remedies become part of the
    /// fact, so that each stays next to its cause.
    [[nodiscard]] static AlarmMessage join(
        const QList<AlarmMessage> &messages, QStringView separator = u"; ");

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("fact", &AlarmMessage::fact), Field("remedy", &AlarmMessage::remedy),
            Field("drivers", &AlarmMessage::drivers));
    }
    friend bool operator==(const AlarmMessage &, const AlarmMessage &) = default;
    friend bool operator<(const AlarmMessage &left, const AlarmMessage &right)
    {
        return std::tie(left.fact, left.remedy, left.drivers)
            < std::tie(right.fact, right.remedy, right.drivers);
    }
};

} // namespace clustd::control
