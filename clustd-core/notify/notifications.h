#pragma once

#include "config/config.h"
#include "notify/notification_policy.h"
#include "notify/sender.h"
#include "storage/journal.h"
#include "util/clock.h"

#include <QObject>

#include <functional>
#include <memory>
#include <optional>

namespace clustd::notify {

/// This machine's part in notifying people: hands the timeline and the state of the cluster to the
/// policy, and what that decides to the sender.
///
/// Thread: the cluster thread; never waits.
/// Owner: Node.
/// Errors: failureChanged(); what could not be told is told later, here or by another machine.
class Notifications : public QObject
{
    Q_OBJECT
public:
    /// Makes one that may send: where the drivers run, so that a failover need not wait for it.
    using MakeSender = std::function<std::unique_ptr<Sender>()>;
    /// @param journal, @param clock outlive this object
    Notifications(const config::Config &config, const storage::Journal &journal, const Clock &clock,
        MakeSender makeSender, QObject *parent = nullptr);

    /// `notify:` of a file that was read again.
    void reconfigure(const config::Config &config);

    /// To be called every second or so; does nothing where nothing is configured. @param others
    /// those that are reached
    void look(const control::ClusterStatus &status, std::vector<Notifier> others);

    using Handler = std::function<void(const QList<Delivery> &)>;
    /// Sends a test now; the answer comes from the event loop. False: nothing is configured, or
    /// something is being sent.
    [[nodiscard]] bool test(const control::ClusterStatus &status, Handler handler);

    [[nodiscard]] Readiness readiness() const;

Q_SIGNALS:
    /// People were told; to be recorded as an event `notified` with this detail.
    void notified(const QCborMap &detail);
    /// Why notifications fail here, with the remedy; empty: they work again.
    /// @param output what was printed last, see Delivery
    void failureChanged(const QString &why, const QString &output);
    void readinessChanged();

private:
    void learn();
    void send(const News &news, const control::ClusterStatus &status, Handler handler = {});
    void onDelivered(const QList<Delivery> &deliveries);

    const storage::Journal &m_journal;
    const Clock &m_clock;
    config::Notify m_ways;
    std::optional<NotificationPolicy> m_policy; ///< Nothing as long as nothing was configured
    quint64 m_learntUpTo = 0; ///< Number in the journal
    bool m_isFailing = false;
    Instant m_testAt = kNever; ///< The others tell people while nobody is reached from here
    Duration m_testPause{}; ///< The last one

    struct UnderWay
    {
        News news;
        QString subject;
        Handler handler; ///< Of a test
    };
    std::optional<UnderWay> m_underWay;
    const MakeSender m_makeSender;
    std::unique_ptr<Sender> m_sender; ///< Null: nothing is configured
};

} // namespace clustd::notify
