// Does a machine that could not notify people find out by itself that it can again?

#include "notify/notifications.h"
#include "notify/sender.h"
#include "storage/journal.h"
#include "support/hand_clock.h"
#include "unit/control/sample_status.h"

#include <QSignalSpy>
#include <QTest>

using namespace clustd;
using namespace clustd::notify;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

struct Mailbox
{
    QList<Occasion> tried;
    bool isThere = false;
};

class MailboxSender final : public Sender
{
public:
    explicit MailboxSender(Mailbox &mailbox)
        : m_mailbox(mailbox)
    {
    }
    void send(const Notification &notification) override
    {
        m_mailbox.tried += notification.occasion;
        Q_EMIT delivered({{u"mail"_s, m_mailbox.isThere ? QString() : u"no mailbox"_s, {}}});
    }

private:
    Mailbox &m_mailbox;
};

} // namespace

class TestNotifications : public QObject
{
    Q_OBJECT

    const storage::Journal m_journal{u"cm-1"_s};

    [[nodiscard]] Notifications notificationsTo(Mailbox &mailbox, const Clock &clock) const
    {
        config::Config config;
        config.cluster.id = NodeId{"cm-1"};
        config.notify.mail = config::Notify::Mail{{u"ops@example.com"_s}, {}};
        return {config, m_journal, clock,
            [&mailbox] { return std::make_unique<MailboxSender>(mailbox); }};
    }

private Q_SLOTS:
    void whoReachedNobodyTriesAgain()
    {
        Mailbox mailbox;
        test::HandClock clock;
        Notifications notifications = notificationsTo(mailbox, clock);
        QSignalSpy failures(&notifications, &Notifications::failureChanged);
        const control::ClusterStatus status = control::sampleStatus();
        // Another machine can tell people, so nothing but a test would come from here.
        const auto lookAfter = [&](Duration span) {
            clock.advance(span);
            notifications.look(status, {{u"cm-0"_s, Readiness::Ready}});
            QCoreApplication::processEvents();
        };

        QVERIFY(notifications.test(status, {}));
        QTRY_COMPARE(failures.size(), 1);
        lookAfter(4min);
        QCOMPARE(mailbox.tried.size(), 1);
        lookAfter(1min);
        QTRY_COMPARE(failures.size(), 2);
        mailbox.isThere = true;
        lookAfter(9min);
        QCOMPARE(mailbox.tried.size(), 2);
        lookAfter(1min);
        QTRY_COMPARE(failures.size(), 3);
        QCOMPARE(failures.last().first().toString(), QString());
        lookAfter(24h);
        QCOMPARE(mailbox.tried, QList<Occasion>(3, Occasion::Test));
    }

    void aFailedTestDelaysNoNews()
    {
        Mailbox mailbox;
        test::HandClock clock;
        Notifications notifications = notificationsTo(mailbox, clock);
        control::ClusterStatus status = control::sampleStatus();
        status.alarms = {{u"slow-disk"_s, u"cm-1"_s, u"a write took 2 s"_s}};
        for (int second = 0; second <= 70; ++second) { // An alarm is sent after a minute.
            if (second == 50)
                QVERIFY(notifications.test(status, {}));
            notifications.look(status, {});
            QCoreApplication::processEvents();
            clock.advance(1s);
        }
        QCOMPARE(mailbox.tried, (QList{Occasion::Test, Occasion::Alarm}));
    }
};

QTEST_GUILESS_MAIN(TestNotifications)
#include "tst_notifications.moc"
