#include "etcd/presence.h"

#include <QPointer>

#include <utility>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {

PresenceKey::PresenceKey(
    Servers &servers, QByteArray key, std::chrono::seconds lifetime, IsOwn isOwn)
    : m_servers(servers)
    , m_lifetime(lifetime)
    , m_isOwn(std::move(isOwn))
    , m_wanted{std::move(key), {}}
{
    m_next.setSingleShot(true);
    connect(&m_next, &QTimer::timeout, this, [this] { goOn(); });
}

void PresenceKey::set(const QByteArray &value)
{
    m_isWithdrawing = false;
    if (std::exchange(m_wanted.value, value) != value)
        verify();
}

void PresenceKey::verify()
{
    m_isVerified = false;
    goOn();
}

void PresenceKey::withdraw()
{
    if (!std::exchange(m_isWithdrawing, true))
        goOn();
}

/// One request at a time: what changes meanwhile is written afterwards. To write does not renew the
/// lease, so that goes first when it is due. After a failure it waits for a successful write, so
/// the key of a machine that may no longer write expires.
void PresenceKey::goOn()
{
    if (m_isAsking || isWithdrawn())
        return;
    if (m_wanted.lease.isEmpty() && m_isWithdrawing)
        m_wanted.value.clear();
    else if (m_wanted.lease.isEmpty())
        takeLease();
    else if (m_renew.hasExpired() && !m_failure)
        keepAlive();
    else if (!m_isVerified || m_failure)
        write();
    else if (m_isWithdrawing)
        revoke();
    else
        m_next.start(int(m_renew.remainingTime()) + 1);
}

void PresenceKey::ask(
    const QString &path, const QJsonObject &body, std::function<void(const QJsonObject &)> then)
{
    m_isAsking = true;
    m_next.stop();
    m_servers.ask(
        path, body,
        [this, key = QPointer(this), then = std::move(then)](const Result<QJsonObject> &answer) {
            if (!key)
                return;
            m_isAsking = false;
            if (answer && (answer->contains(u"header") || answer->contains(u"result"))) {
                then(*answer);
                goOn();
            } else if (!answer && answer.error().code == ErrorCode::Refused
                && !m_wanted.lease.isEmpty()) {
                m_wanted.lease.clear();
                goOn();
            } else {
                m_failure = answer
                    ? Error{ErrorCode::Malformed, {}, u"etcd's reply is malformed"_s, {}}
                    : answer.error();
                m_next.start(
                    std::chrono::ceil<std::chrono::milliseconds>(m_servers.patience().retryAfter));
            }
            Q_EMIT requestEnded();
        },
        m_isWithdrawing ? Urgency::Now : Urgency::CanWait);
}

void PresenceKey::takeLease()
{
    ask(u"/v3/lease/grant"_s, {{u"TTL"_s, QString::number(m_lifetime.count())}},
        [this](const QJsonObject &answer) {
            m_wanted.lease = answer[u"ID"].toString();
            m_renew.setRemainingTime(renewAfter());
            m_isVerified = false;
        });
}

void PresenceKey::write()
{
    m_isVerified = true; // Unless it changes while it is under way.
    ask(u"/v3/kv/txn"_s,
        isWritten() || m_isOccupied ? trialPut(key()) : putIfAtRevision(m_wanted, m_held.revision),
        [this](const QJsonObject &answer) {
            m_failure.reset();
            m_held = heldAfter(answer).value_or(KeyValue());
            // A key without a lease belongs to no running machine, and would never expire.
            m_isOccupied = !m_held.lease.isEmpty() && m_held.lease != m_wanted.lease
                && !m_isOwn(m_held.value);
            m_isVerified = m_isVerified && (isWritten() || m_isOccupied);
        });
}

void PresenceKey::keepAlive()
{
    ask(u"/v3/lease/keepalive"_s, {{u"ID"_s, m_wanted.lease}}, [this](const QJsonObject &answer) {
        m_renew.setRemainingTime(renewAfter());
        m_isVerified = false;
        // A lease that is over has no time left, and zero is left out.
        if (!answer[u"result"][u"TTL"].isString())
            m_wanted.lease.clear();
    });
}

void PresenceKey::revoke()
{
    ask(u"/v3/lease/revoke"_s, {{u"ID"_s, m_wanted.lease}},
        [this](const QJsonObject &) { m_wanted.lease.clear(); });
}

} // namespace clustd::etcd
