#include "etcd/etcd_register.h"

#include <QJsonDocument>

#include <algorithm>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr std::size_t kToldMax = 8;

/// The next server is asked when half of the time is over in which the election expects an answer.
/// A later answer is still worth something, but not after three heartbeats.
Patience patienceOf(const election::Timing &timing)
{
    return {timing.rtt + timing.write / 2, 3 * timing.heartbeat, timing.heartbeat};
}

/// What a machine said holds for some failovers more; etcd knows no less than two seconds.
std::chrono::seconds lifetimeOf(const election::Timing &timing)
{
    return std::max(std::chrono::seconds(5),
        std::chrono::ceil<std::chrono::seconds>(timing.failoverWithin * 2));
}

QByteArray rootOf(const EtcdRegister::Place &place)
{
    return (place.prefix + u'/' + place.cluster + u'/').toUtf8();
}

QByteArray machineKey(const QByteArray &root, const NodeId &machine)
{
    return root + "machines/" + QByteArray::fromStdString(machine.value());
}

} // namespace

QByteArray EtcdRegister::masterKey(const Place &place)
{
    return rootOf(place) + "master";
}

EtcdRegister::EtcdRegister(
    Credentials credentials, const Place &place, const election::Timing &timing, QObject *parent)
    : QObject(parent)
    , m_root(rootOf(place))
    , m_masterKey(masterKey(place))
    , m_servers(std::move(credentials), patienceOf(timing))
    , m_watch(m_servers, m_root)
    , m_presence(m_servers, machineKey(m_root, place.self), lifetimeOf(timing),
          [this](const QByteArray &value) { return isOwnEntry(value); })
    , m_duplicateMark(m_servers,
          m_root + "duplicates/" + QByteArray::fromStdString(place.self.value()),
          lifetimeOf(timing), [](const QByteArray &) { return false; })
{
    for (const PresenceKey *key : {&m_presence, &m_duplicateMark})
        connect(key, &PresenceKey::requestEnded, this, &EtcdRegister::noteEntryState);
    connect(&m_watch, &Watch::found, this, &EtcdRegister::noteFound);
    connect(&m_watch, &Watch::changed, this, [this](const KeyValue &change) {
        // Somebody has written, and who only follows asks for nothing itself.
        noteTrouble({}, {});
        noteChange(change);
    });
}

void EtcdRegister::call(const election::RegisterCall &call)
{
    const auto done = [this, call](const Result<QJsonObject> &answer) { noteAnswer(call, answer); };
    if (call.write)
        return m_servers.ask(u"/v3/kv/txn"_s,
            putIfUnchanged(heldIn(call.write->expected), encode(call.write->record)), done,
            Urgency::Lease);
    // Until it has read the entries, each machine of a fleet takes itself for the next in line.
    if (!call.canWait && (m_isListed || call.number == 1))
        return m_servers.ask(u"/v3/kv/range"_s, rangeOf(m_masterKey), done);
    // Each further request would need a new TLS connection, which sustains an overload.
    if (m_patientReads == m_servers.count())
        return;
    ++m_patientReads;
    m_servers.ask(
        u"/v3/kv/range"_s, rangeOf(m_masterKey),
        [this, done](const Result<QJsonObject> &answer) {
            --m_patientReads;
            done(answer);
        },
        Urgency::OneServer);
}

void EtcdRegister::noteAnswer(const election::RegisterCall &call, const Result<QJsonObject> &answer)
{
    const bool hadTrouble = !m_trouble.isEmpty();
    std::optional<KeyValue> held;
    if (answer && call.write)
        held = heldAfter(*answer);
    else if (answer)
        held = keyValuesOf(*answer).value(0);
    const QString trouble = held ? QString()
        : answer                 ? u"etcd's reply is malformed"_s
                                 : answer.error().what;
    noteTrouble(trouble, answer ? QString() : answer.error().remedy);
    if (!held) {
        Q_EMIT heard(election::RegisterFailed{call.number});
        return;
    }
    m_watch.expect(held->revision);
    // E9: a machine that may take over soon must see the terms of the others.
    if (hadTrouble && !call.canWait)
        m_watch.retryNow();
    Q_EMIT heard(
        election::RegisterSeen{call.number, stateOf(*held), clusterIdOf(*answer).toStdString()});
}

void EtcdRegister::noteTrouble(const QString &why, const QString &remedy)
{
    if (std::exchange(m_trouble, why) != why)
        Q_EMIT troubleChanged(why, remedy);
}

void EtcdRegister::publish(const election::NodeIncarnation &self,
    const election::NodeStatus &status, const QJsonObject &detail)
{
    m_published = {self, status, detail};
    m_presence.set(encode(m_published));
}

void EtcdRegister::withdraw()
{
    m_isWithdrawing = true;
    m_presence.withdraw();
    noteEntryState();
}

/// An earlier daemon of this machine had the same address, and has not written since this one did.
bool EtcdRegister::isOwnEntry(const QByteArray &value) const
{
    const std::optional<Presence> found = decodePresence(m_published.node.machine, value);
    if (!found || found->node == m_published.node)
        return true;
    const auto writtenAt
        = QDateTime::fromString(found->detail[u"written_at"].toString(), Qt::ISODateWithMs);
    return found->detail[u"uri"] == m_published.detail[u"uri"]
        && (!m_firstWrittenAt.isValid() || writtenAt < m_firstWrittenAt);
}

void EtcdRegister::noteEntryState()
{
    if (!m_firstWrittenAt.isValid() && m_presence.isWritten())
        m_firstWrittenAt = QDateTime::currentDateTimeUtc();
    if (m_presence.isOccupied() && !m_isWithdrawing)
        m_duplicateMark.set(QJsonDocument(QJsonObject{{u"uri"_s, m_published.detail.value(u"uri")}})
                                .toJson(QJsonDocument::Compact));
    else
        m_duplicateMark.withdraw();
    if (m_isWithdrawing && m_presence.isWithdrawn() && m_duplicateMark.isWithdrawn())
        Q_EMIT withdrawn();
}

void EtcdRegister::noteFound(const QList<KeyValue> &all)
{
    noteTrouble({}, {});
    m_isListed = true;
    m_isDuplicateMarked = false;
    QSet<QByteArray> gone = std::exchange(m_machines, {});
    for (const KeyValue &keyValue : all) {
        gone.remove(keyValue.key);
        noteChange(keyValue);
    }
    for (const QByteArray &key : std::as_const(gone))
        noteChange({key, {}, 0, true});
    Q_EMIT listed();
}

/// A deleted value has no revision of its own, so only an answer can show that it is missing (E10).
void EtcdRegister::noteChange(const KeyValue &change)
{
    if (change.key == m_masterKey) {
        if (!change.isDeleted)
            Q_EMIT heard(
                election::RegisterSeen{0, stateOf(change), m_watch.clusterId().toStdString()});
        return;
    }
    if (change.key == m_duplicateMark.key())
        m_isDuplicateMarked = !change.isDeleted;
    if (change.key == m_presence.key() && change.isDeleted)
        m_presence.verify();
    const std::optional<NodeId> machine = machineOf(change.key);
    if (!machine)
        return;
    if (change.isDeleted) {
        m_machines.remove(change.key);
        Q_EMIT heard(election::PeerExpired{*machine});
        Q_EMIT gone(*machine);
        return;
    }
    m_machines.insert(change.key);
    if (const std::optional<Presence> presence = decodePresence(*machine, change.value)) {
        Q_EMIT heard(election::Received{presence->node, {}, presence->status});
        Q_EMIT said(presence->node, presence->status, presence->detail);
    }
}

std::optional<NodeId> EtcdRegister::machineOf(const QByteArray &key) const
{
    const QByteArray machines = machineKey(m_root, {});
    if (!key.startsWith(machines) || key.size() == machines.size())
        return std::nullopt;
    return NodeId{key.mid(machines.size()).toStdString()};
}

election::RegisterState EtcdRegister::stateOf(const KeyValue &held)
{
    if (held.revision == 0)
        return {};
    const election::RegisterState state{held.revision, decodeRecord(held.value)};
    if (m_told.empty() || m_told.back().first != state || m_told.back().second != held.value) {
        m_told.emplace_back(state, held.value);
        if (m_told.size() > kToldMax)
            m_told.pop_front();
    }
    return state;
}

KeyValue EtcdRegister::heldIn(const election::RegisterState &state) const
{
    if (!state.record)
        return {m_masterKey, {}, 0, false};
    const auto told = std::find_if(
        m_told.rbegin(), m_told.rend(), [&](const auto &entry) { return entry.first == state; });
    return {m_masterKey, told != m_told.rend() ? told->second : encode(*state.record),
        state.revision, false};
}

} // namespace clustd::etcd
