#include "window/desktop_notices.h"

#include <QDBusConnection>
#include <QDBusMessage>
#include <QDBusPendingCallWatcher>
#include <QDBusPendingReply>
#include <QVariantMap>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kNotifications = u"org.freedesktop.Notifications"_s;
const QString kNotificationsPath = u"/org/freedesktop/Notifications"_s;
const QString kOpen = u"default"_s; ///< What a click on the notification itself is called
constexpr qsizetype kRemembered = 20;

} // namespace

DesktopNotices::DesktopNotices(QObject *parent)
    : QObject(parent)
{
    QDBusConnection::sessionBus().connect(kNotifications, kNotificationsPath, kNotifications,
        u"ActionInvoked"_s, this, SLOT(onAction(quint32, QString)));
}

void DesktopNotices::show(const QString &title, const QString &text, bool isUrgent)
{
    QDBusMessage call = QDBusMessage::createMethodCall(
        kNotifications, kNotificationsPath, kNotifications, u"Notify"_s);
    const QVariantMap hints{{u"urgency"_s, QVariant::fromValue<uchar>(isUrgent ? 2 : 1)},
        {u"desktop-entry"_s, u"clustd-monitor"_s}};
    // The body is markup.
    call << u"clustd-monitor"_s << quint32{0} << u"clustd-monitor"_s << title
         << text.toHtmlEscaped() << QStringList{kOpen, tr("Open the monitor")} << hints << -1;
    auto *answer = new QDBusPendingCallWatcher(QDBusConnection::sessionBus().asyncCall(call), this);
    connect(
        answer, &QDBusPendingCallWatcher::finished, this, [this, answer, title, text, isUrgent] {
            const QDBusPendingReply<quint32> id = *answer;
            if (id.isValid())
                m_shown.append(id.value());
            else
                Q_EMIT undelivered(title, text, isUrgent);
            if (m_shown.size() > kRemembered)
                m_shown.removeFirst();
            answer->deleteLater();
        });
}

void DesktopNotices::onAction(quint32 id, const QString &action)
{
    if (action == kOpen && m_shown.contains(id))
        Q_EMIT clicked();
}

} // namespace clustd::monitor
