#include "notify/notification_policy.h"

#include "control/alarm_table.h"
#include "control/client_outage.h"
#include "control/event_names.h"
#include "control/verdict.h"

#include <algorithm>

namespace clustd::notify {

namespace {

/// A role that goes round and round is told as one that moved.
constexpr qsizetype kPassedMax = 8;
/// A follower whose preflight checks are slow gets this long before protection counts as lost.
constexpr std::chrono::minutes kPreflightGrace{2};

bool hasMaster(const control::ClusterStatus &status)
{
    return status.master && control::hasQuorum(status);
}

/// Whether the cluster has problems, but only those that follow every healthy switchover.
bool isSettling(const control::ClusterStatus &status, const QStringList &planned)
{
    const std::vector<control::Problem> problems = problemsToActOn(status, planned);
    return !problems.empty()
        && std::ranges::all_of(problems, [&status](const control::Problem &problem) {
               return problem.code == u"replica-missing" || problem.code == u"driver-pending"
                   || problem.code == u"redundancy-unconfirmed"
                   || (problem.code == u"no-successor" && status.keepsData);
           });
}

bool hasHadItsDelay(const QString &alarmCode)
{
    return control::isClientOutageCode(alarmCode) || alarmCode == PlannedWork::kUnfinishedCode;
}

} // namespace

NotificationPolicy::NotificationPolicy(QString self, Patience patience)
    : m_self(std::move(self))
    , m_patience(patience)
{
}

void NotificationPolicy::begin(const std::deque<control::EventEntry> &past)
{
    const control::EventEntry *active = nullptr;
    for (const control::EventEntry &entry : past) {
        learn(entry);
        // ISO times in UTC compare as text.
        if (control::kindOf(entry) == EventKind::Active && (!active || active->time < entry.time))
            active = &entry;
    }
    if (!m_toldMaster && active)
        m_toldMaster = active->node;
}

void NotificationPolicy::learn(const control::EventEntry &entry)
{
    const std::optional<News> news = newsOf(entry);
    if (!news)
        return;
    for (const control::AlarmRow &row : news->alarms)
        m_alarms[{row.code, row.node}].isTold = true;
    switch (news->occasion) {
    case Occasion::NewMaster:
    case Occasion::NoMaster:
        if (!isLatest(entry, m_toldMasterAt))
            return;
        m_toldMaster = news->master;
        // What came after that one is still to be told.
        if (const qsizetype at = m_passed.lastIndexOf(news->master); at >= 0)
            m_passed.remove(0, at + 1);
        else
            m_passed.clear();
        return;
    case Occasion::ProtectionLost:
    case Occasion::ProtectionRegained:
        if (!isLatest(entry, m_toldProtectedAt))
            return;
        m_toldProtected = news->occasion == Occasion::ProtectionRegained;
        return;
    case Occasion::Alarm:
    case Occasion::Test:
        return;
    }
}

bool NotificationPolicy::isLatest(const control::EventEntry &entry, Moment &last) const
{
    const Moment moment(entry.term, entry.time);
    // Events of others may come late; our own never do, whatever our clock says.
    if (entry.node != m_self && moment < last)
        return false;
    last = moment;
    return true;
}

std::optional<News> NotificationPolicy::step(const control::ClusterStatus &status,
    const std::vector<Notifier> &notifiers, Instant now, const QDateTime &utc)
{
    m_work.observe(status, now, utc);
    lookAtRole(status, now);
    lookAtProtection(status, now);
    lookAtAlarms(status, now);
    // What another one told until now may still be on its way to us.
    const bool wasOurTurn = std::exchange(m_isOurTurn, isOurTurn(status, notifiers));
    if (now < m_notBefore || !wasOurTurn || !m_isOurTurn)
        return std::nullopt;
    std::optional<News> news = ofRole(status, now);
    if (!news)
        news = ofProtection(now);
    if (!news)
        news = ofAlarms(now);
    if (news)
        news->planned = m_work.machines();
    return news;
}

void NotificationPolicy::lookAtRole(const control::ClusterStatus &status, Instant now)
{
    if (hasMaster(status) || status.hearsay)
        m_noMasterSince.reset();
    else if (!m_noMasterSince)
        m_noMasterSince = now;
    if (!hasMaster(status) || !status.active)
        return;
    if (!m_toldMaster)
        m_toldMaster = *status.master; // The first one ever is no news.
    const QString &last = m_passed.isEmpty() ? *m_toldMaster : m_passed.last();
    if (last == *status.master)
        return;
    m_passed += *status.master;
    m_isProtected.reset(); // A switchover can fit between two steps. Each master gets its own time.
    if (m_passed.size() > kPassedMax)
        m_passed.removeFirst();
}

void NotificationPolicy::lookAtProtection(const control::ClusterStatus &status, Instant now)
{
    const bool isServed
        = hasMaster(status) && status.active && status.election != QLatin1StringView("naive");
    const std::optional<bool> isProtected
        = isServed ? std::optional(status.canLose > 0) : std::nullopt;
    if (isProtected != m_isProtected) {
        m_isProtected = isProtected;
        m_protectionSince = now;
    }
    m_isAwaitingPreflight = std::ranges::any_of(status.nodes, &control::NodeRow::isUnchecked);
    if (isOnlyPlannedWork(status, m_work.machines()))
        m_onlyPlannedWorkAt = now;
    // Whoever has seen a cluster protected counts on that.
    const bool isSettled = now - m_protectionSince >= m_patience.protectionLost;
    if (!m_toldProtected && m_onlyPlannedWorkAt == now
        && status.quorum.voters > status.quorum.needed)
        m_toldProtected = true; // This daemon has started during the work.
    else if (!m_toldProtected && (isSettled || m_isProtected.value_or(false)))
        m_toldProtected = m_isProtected;
}

void NotificationPolicy::lookAtAlarms(const control::ClusterStatus &status, Instant now)
{
    std::vector<control::AlarmRow> rows = m_work.unfinished();
    std::ranges::copy_if(status.alarms, std::back_inserter(rows),
        [this](const control::AlarmRow &row) { return !isExpected(row, m_work.machines()); });
    if (const control::OutageRow *outage = control::clientOutageOf(status); outage && status.master)
        rows.push_back({outage->code, *status.master, {}});
    for (const control::AlarmRow &row : rows) {
        Alarm &alarm = m_alarms[{row.code, row.node}];
        const bool wasThere = !alarm.row.code.isEmpty() && alarm.seen == m_lookedAt;
        if (!wasThere)
            alarm.since = now;
        alarm.row = row;
        alarm.seen = now;
    }
    for (auto &[key, alarm] : m_alarms) {
        // Told before this daemon was started; it may come back.
        if (alarm.row.code.isEmpty() && alarm.seen == Instant{})
            alarm.seen = now;
    }
    std::erase_if(m_alarms, [&](const auto &entry) {
        // Each of these is reported, so forget one before the next can be found.
        const Duration memory = hasHadItsDelay(entry.first.first)
            ? Duration(control::kClientOutageDelay / 2)
            : m_patience.forgottenAfter;
        return now - entry.second.seen > memory;
    });
    m_lookedAt = now;
}

std::optional<News> NotificationPolicy::ofRole(
    const control::ClusterStatus &status, Instant now) const
{
    News news;
    if (m_noMasterSince) {
        news.occasion = Occasion::NoMaster;
        news.standing = now - *m_noMasterSince;
        const bool isKnown = !m_toldMaster || m_toldMaster->isEmpty();
        return isKnown || news.standing < m_patience.role ? std::nullopt : std::optional(news);
    }
    if (m_passed.isEmpty() || !status.active || status.master != m_passed.last())
        return std::nullopt;
    // Give the replicas time to follow, or the notification would report them as a fault.
    if (now - m_protectionSince < m_patience.protectionLost
        && isSettling(status, m_work.machines()))
        return std::nullopt;
    news.occasion = Occasion::NewMaster;
    news.master = m_passed.last();
    if (!m_toldMaster->isEmpty())
        news.former += *m_toldMaster;
    news.former += m_passed.first(m_passed.size() - 1);
    return news;
}

std::optional<News> NotificationPolicy::ofProtection(Instant now) const
{
    News news;
    news.standing = now - m_protectionSince;
    if (!m_isProtected || !m_toldProtected || *m_isProtected == *m_toldProtected)
        return std::nullopt;
    if (!*m_isProtected && now - m_onlyPlannedWorkAt < m_patience.protectionLost)
        return std::nullopt;
    news.occasion = *m_isProtected ? Occasion::ProtectionRegained : Occasion::ProtectionLost;
    // This alarm reports the same loss, so it gets no notification of its own.
    for (const auto &[key, alarm] : m_alarms) {
        if (!*m_isProtected && alarm.seen == m_lookedAt && alarm.row.code == u"redundancy-lost")
            news.alarms.push_back(alarm.row);
    }
    const Duration patience = *m_isProtected ? m_patience.protectionRegained
        : m_isAwaitingPreflight              ? m_patience.protectionLost + kPreflightGrace
                                             : m_patience.protectionLost;
    return news.standing < patience ? std::nullopt : std::optional(news);
}

std::optional<News> NotificationPolicy::ofAlarms(Instant now) const
{
    News news;
    news.occasion = Occasion::Alarm;
    for (const auto &[key, alarm] : m_alarms) {
        const Duration standing = now - alarm.since;
        const auto ownDelay = control::alarmTraitsOf(alarm.row.code).notificationDelay;
        const Duration delay = ownDelay ? Duration(*ownDelay) : m_patience.alarm;
        const bool isDue = standing >= delay || hasHadItsDelay(alarm.row.code);
        if (alarm.isTold || alarm.seen != m_lookedAt || !isDue)
            continue;
        news.alarms.push_back(alarm.row);
        news.standing = std::max(news.standing, standing);
    }
    return news.alarms.empty() ? std::nullopt : std::optional(news);
}

bool NotificationPolicy::isOurTurn(
    const control::ClusterStatus &status, const std::vector<Notifier> &notifiers) const
{
    if (status.hearsay)
        return false; // The master, which this machine does not hear, tells what there is.
    const auto idsOf = [&notifiers](Readiness readiness) {
        QStringList ids;
        for (const Notifier &notifier : notifiers) {
            if (notifier.readiness == readiness)
                ids += notifier.id;
        }
        return ids;
    };
    if (!idsOf(Readiness::Busy).isEmpty())
        return false; // What it tells may be the same.
    QStringList able = idsOf(Readiness::Ready);
    if (able.isEmpty())
        able = idsOf(Readiness::Failing);
    if (able.isEmpty())
        return false;
    return status.master && able.contains(*status.master)
        ? *status.master == m_self
        : *std::min_element(able.begin(), able.end()) == m_self;
}

} // namespace clustd::notify
