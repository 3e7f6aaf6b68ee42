#pragma once

#include "control/row_fields.h"

#include <QList>
#include <QString>

#include <string>
#include <utility>

namespace clustd::control {

/// What an alarm reports. Thread: any.
struct AlarmMessage
{
    AlarmMessage() = default;
    /// A plain text converts to a message without a remedy.
    AlarmMessage(QString what, QString fix = {})
        : fact(std::move(what))
        , remedy(std::move(fix))
    {
    }

    QString fact; ///< Empty if there is no alarm. It may quote any foreign text.
    /// A clause that replaces the general advice of the alarm table, unless it is empty.
    QString remedy;

    [[nodiscard]] bool isEmpty() const { return fact.isEmpty(); }
    [[nodiscard]] AlarmMessage prefixed(const QString &prefix) const
    {
        return {prefix + fact, remedy};
    }
    /// Returns the form for logs, events and earlier releases: "FACT. To fix: REMEDY".
    [[nodiscard]] QString text() const;

    /// Reverses text() where the remedy is known.
    [[nodiscard]] static AlarmMessage fromText(const QString &text, const QString &remedy);
    /// Reverses text() for a source without fields, such as an earlier release or a stored event.
    /// The result is wrong if the fact contains the label.
    [[nodiscard]] static AlarmMessage guessFromText(const QString &text);
    [[nodiscard]] static AlarmMessage fromStd(const std::string &fact, const std::string &remedy);
    /// Merges @p messages. Unless only the last one has a remedy, the remedies become part of the
    /// fact, so that each stays next to its cause.
    [[nodiscard]] static AlarmMessage join(
        const QList<AlarmMessage> &messages, QStringView separator = u"; ");

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(
            Field("fact", &AlarmMessage::fact), Field("remedy", &AlarmMessage::remedy));
    }
    friend bool operator==(const AlarmMessage &, const AlarmMessage &) = default;
    friend bool operator<(const AlarmMessage &left, const AlarmMessage &right)
    {
        return left.fact != right.fact ? left.fact < right.fact : left.remedy < right.remedy;
    }
};

} // namespace clustd::control
