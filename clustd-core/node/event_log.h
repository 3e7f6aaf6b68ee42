#pragma once

#include "mastership/election_loop.h"
#include "node/alarms.h"
#include "storage/journal.h"
#include "util/event_kind.h"

#include <QCborMap>
#include <QObject>

#include <memory>
#include <optional>

namespace clustd::node {

/// Writes down what happens on this machine, its alarms too. Thread: the cluster thread.
class EventLog : public QObject
{
    Q_OBJECT
public:
    /// @param alarms outlives this
    EventLog(std::unique_ptr<storage::Journal> journal, Alarms &alarms);
    /// Events that name no term are of that of @p election, which outlives this.
    void follow(const mastership::ElectionLoop &election) { m_election = &election; }

    [[nodiscard]] storage::Journal &journal() const { return *m_journal; }

    void record(EventKind kind, QCborMap detail = {}, std::optional<Term> term = {});
    /// By its name, as the drivers tell it.
    void record(const QString &event, const QCborMap &detail, std::optional<Term> term = {});

Q_SIGNALS:
    /// @p event is the journal's newest.
    void recorded(const QString &event);

private:
    std::unique_ptr<storage::Journal> m_journal;
    const mastership::ElectionLoop *m_election = nullptr; ///< Nothing yet
};

} // namespace clustd::node
