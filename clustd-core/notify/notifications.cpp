#include "notify/notifications.h"

#include <QCborArray>
#include <QDateTime>

#include <algorithm>
#include <utility>

namespace clustd::notify {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether people can be notified again shows only when somebody tries.
constexpr Duration kTestAgainFirst = std::chrono::minutes(5);
constexpr Duration kTestAgainLongest = std::chrono::hours(6);

NotificationPolicy::Patience patienceOf(const config::Config &config)
{
    NotificationPolicy::Patience patience;
    patience.role = std::max(patience.role, 2 * config.timing.failoverWithin);
    return patience;
}

} // namespace

Notifications::Notifications(const config::Config &config, const storage::Journal &journal,
    const Clock &clock, MakeSender makeSender, QObject *parent)
    : QObject(parent)
    , m_journal(journal)
    , m_clock(clock)
    , m_makeSender(std::move(makeSender))
{
    reconfigure(config);
}

void Notifications::reconfigure(const config::Config &config)
{
    if (m_ways == config.notify)
        return;
    m_ways = config.notify;
    // The former one ends what it is sending; nobody hears of it any more, so that is sent again.
    if (m_sender) {
        m_sender->disconnect(this);
        m_sender.release()->deleteLater();
    }
    const std::optional<UnderWay> dropped = std::exchange(m_underWay, std::nullopt);
    if (dropped && dropped->handler)
        dropped->handler({Delivery{{}, u"the configuration was reloaded meanwhile"_s, {}}});
    if (m_ways.isSet()) {
        if (!m_policy) {
            m_policy.emplace(QString::fromStdString(config.cluster.id.value()), patienceOf(config));
            m_policy->begin(m_journal.entries());
            m_learntUpTo = m_journal.lastSeq();
        }
        m_sender = m_makeSender();
        connect(m_sender.get(), &Sender::delivered, this, &Notifications::onDelivered);
    }
    m_testAt = kNever;
    m_testPause = {};
    if (std::exchange(m_isFailing, false))
        Q_EMIT failureChanged({}, {});
    Q_EMIT readinessChanged();
}

Readiness Notifications::readiness() const
{
    if (!m_sender)
        return Readiness::None;
    return m_underWay ? Readiness::Busy : m_isFailing ? Readiness::Failing : Readiness::Ready;
}

void Notifications::learn()
{
    const auto &entries = m_journal.entries();
    auto it = entries.end();
    while (it != entries.begin() && std::prev(it)->seq > m_learntUpTo)
        --it;
    for (; it != entries.end(); ++it)
        m_policy->learn(*it);
    m_learntUpTo = m_journal.lastSeq();
}

void Notifications::look(const control::ClusterStatus &status, std::vector<Notifier> others)
{
    if (!m_sender)
        return;
    learn();
    others.push_back({status.self, readiness()});
    if (const std::optional<News> news
        = m_policy->step(status, others, m_clock.now(), QDateTime::currentDateTimeUtc()))
        send(*news, status);
    else if (m_clock.now() >= m_testAt && !m_underWay)
        send({}, status);
}

bool Notifications::test(const control::ClusterStatus &status, Handler handler)
{
    if (!m_sender || m_underWay)
        return false;
    send({}, status, std::move(handler));
    return true;
}

void Notifications::send(const News &news, const control::ClusterStatus &status, Handler handler)
{
    const Notification notification
        = compose(news, status, m_journal.entries(), QDateTime::currentDateTimeUtc());
    m_underWay = UnderWay{news, notification.subject, std::move(handler)};
    m_sender->send(notification);
    Q_EMIT readinessChanged();
}

void Notifications::onDelivered(const QList<Delivery> &deliveries)
{
    if (!m_underWay)
        return;
    const UnderWay done = *std::exchange(m_underWay, std::nullopt);
    QStringList reached;
    QStringList faults;
    QStringList printed;
    for (const Delivery &delivery : deliveries) {
        (delivery.why.isEmpty() ? reached : faults)
            += delivery.why.isEmpty() ? delivery.way : delivery.why;
        if (!delivery.output.isEmpty())
            printed += delivery.output;
    }
    if (!reached.isEmpty()) {
        QCborMap detail = toDetail(done.news);
        detail[u"text"_s] = done.subject;
        detail[u"ways"_s] = QCborArray::fromStringList(reached);
        Q_EMIT notified(detail);
        m_testPause = {};
        m_testAt = kNever;
    } else {
        if (done.news.occasion != Occasion::Test) // A failed test must not delay real news.
            m_policy->noteFailure(m_clock.now());
        m_testPause = std::clamp<Duration>(2 * m_testPause, kTestAgainFirst, kTestAgainLongest);
        m_testAt = m_clock.now() + m_testPause;
    }
    m_isFailing = !faults.isEmpty();
    Q_EMIT failureChanged(m_isFailing
            ? u"this machine cannot send notifications: %1; correct that, then run 'clustd notify "
              u"test' here"_s.arg(faults.join(u"; "_s))
            : QString(),
        printed.join(u"; "_s));
    Q_EMIT readinessChanged();
    if (done.handler)
        done.handler(deliveries);
}

} // namespace clustd::notify
