#pragma once

#include "election/effects.h"
#include "election/timing.h"
#include "etcd/presence.h"
#include "etcd/server_state.h"
#include "etcd/servers.h"
#include "etcd/values.h"
#include "etcd/watch.h"

#include <QDateTime>
#include <QSet>

#include <deque>
#include <utility>

namespace clustd::etcd {

/// The register of election::RegisterElection, kept in etcd: PREFIX/NAME/master, and beside it what
/// each machine says of itself, PREFIX/NAME/machines/ID. A machine that finds its id in use
/// writes PREFIX/NAME/duplicates/ID instead.
///
/// It carries out Effects::call and Effects::publish, and what it hears is to be fed to the
/// election as it comes. Holds no rule of its own. Thread: the cluster thread. Owner: Node.
class EtcdRegister : public QObject
{
    Q_OBJECT
public:
    struct Place
    {
        QString prefix; ///< "/clustd"
        QString cluster; ///< The cluster's name
        NodeId self;
    };
    EtcdRegister(Credentials credentials, const Place &place, const election::Timing &timing,
        QObject *parent = nullptr);

    /// Begins to watch. After heard() is connected.
    void begin() { m_watch.begin(); }
    /// See Servers::renew().
    void renew(const Credentials &credentials) { m_servers.renew(credentials); }
    void call(const clustd::election::RegisterCall &call);
    void publish(const clustd::election::NodeIncarnation &self,
        const clustd::election::NodeStatus &status, const QJsonObject &detail = {});
    /// Deletes this machine's keys once their last values are written, and emits withdrawn().
    void withdraw();

    [[nodiscard]] Servers &servers() { return m_servers; }
    /// Why this machine cannot write its entry, if it cannot.
    [[nodiscard]] const std::optional<Error> &entryFailure() const { return m_presence.failure(); }
    /// Whether another running machine has the id of this one.
    [[nodiscard]] bool hasDuplicate() const
    {
        return m_isDuplicateMarked || m_presence.isOccupied();
    }
    /// The key of who is master, in etcd: "/clustd/NAME/master".
    [[nodiscard]] static QByteArray masterKey(const Place &place);

    /// Why the last call had no answer, server by server; empty if it had, or etcd works since.
    [[nodiscard]] const QString &trouble() const { return m_trouble; }

Q_SIGNALS:
    void heard(const clustd::election::Event &event);
    /// A machine's word, this one's too, after heard() of it.
    void said(const clustd::election::NodeIncarnation &machine,
        const clustd::election::NodeStatus &status, const QJsonObject &detail);
    /// Emitted after a full read, when said() has been emitted for every machine.
    void listed();
    void gone(const clustd::NodeId &machine);
    /// @param remedy empty where none is known
    void troubleChanged(const QString &why, const QString &remedy);
    void withdrawn();

private:
    [[nodiscard]] bool isOwnEntry(const QByteArray &value) const;
    void noteEntryState();
    void noteFound(const QList<KeyValue> &all);
    void noteChange(const KeyValue &change);
    void noteAnswer(const election::RegisterCall &call, const Result<QJsonObject> &answer);
    void noteTrouble(const QString &why, const QString &remedy);
    [[nodiscard]] election::RegisterState stateOf(const KeyValue &held);
    [[nodiscard]] KeyValue heldIn(const election::RegisterState &state) const;
    [[nodiscard]] std::optional<NodeId> machineOf(const QByteArray &key) const;

    const QByteArray m_root; ///< "/clustd/NAME/"
    const QByteArray m_masterKey;
    Servers m_servers;
    Watch m_watch;
    PresenceKey m_presence;
    PresenceKey m_duplicateMark;
    Presence m_published;
    QDateTime m_firstWrittenAt; ///< Invalid until this process has written its entry.
    qsizetype m_patientReads = 0; ///< The pending reads with Urgency::OneServer.
    bool m_isListed = false;
    bool m_isDuplicateMarked = false;
    bool m_isWithdrawing = false;
    /// The bytes of what the election was told last: it compares with one of them.
    std::deque<std::pair<election::RegisterState, QByteArray>> m_told;
    QSet<QByteArray> m_machines; ///< Whose keys are there
    QString m_trouble;
};

} // namespace clustd::etcd
