#pragma once

#include "control/alarm_message.h"

#include <QMap>
#include <QObject>

#include <utility>

namespace clustd::drivers {

/// A component whose alarms the driver passes on.
class AlarmSource : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;

Q_SIGNALS:
    /// Raises the alarm @p code with the message @p what. An empty message clears the alarm.
    void alarmed(const QString &code, const clustd::control::AlarmMessage &what);

protected:
    /// Emits alarmed() unless the message is unchanged.
    void reportAlarm(const QString &code, const control::AlarmMessage &what)
    {
        if (std::exchange(m_messages[code], what) != what)
            Q_EMIT alarmed(code, what);
    }
    [[nodiscard]] bool isRaised(const QString &code) const { return !m_messages[code].isEmpty(); }
    [[nodiscard]] QStringList reportedCodes() const { return m_messages.keys(); }

private:
    QMap<QString, control::AlarmMessage> m_messages;
};

} // namespace clustd::drivers
