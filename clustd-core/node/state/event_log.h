#pragma once

#include "mastership/election_loop.h"
#include "node/state/alarms.h"
#include "storage/journal.h"
#include "util/event_kind.h"

#include <QCborMap>
#include <QObject>

#include <memory>
#include <optional>

namespace clustd::node {

/// Writes this machine's events, including its alarms, to the journal. Thread: the cluster thread.
class EventLog : public QObject
{
    Q_OBJECT
public:
    /// @p alarms must outlive this object.
    EventLog(std::unique_ptr<storage::Journal> journal, Alarms &alarms);
    /// Sets the election whose current term is recorded with each event that has no explicit term.
    /// The election must outlive this object.
    void setTermSource(const mastership::ElectionLoop &election) { m_election = &election; }

    [[nodiscard]] storage::Journal &journal() const { return *m_journal; }

    void record(EventKind kind, QCborMap detail = {}, std::optional<Term> term = {});
    /// Records an event that is identified by a name instead of an EventKind. Drivers report their
    /// events in this form.
    void record(const QString &event, const QCborMap &detail, std::optional<Term> term = {});

Q_SIGNALS:
    /// Emitted after @p event has been appended to the journal.
    void recorded(const QString &event);

private:
    std::unique_ptr<storage::Journal> m_journal;
    /// Supplies the current term for events. Null until setTermSource() is called.
    const mastership::ElectionLoop *m_election = nullptr;
};

} // namespace clustd::node
