#include "node/state/event_log.h"

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

EventLog::EventLog(std::unique_ptr<storage::Journal> journal, Alarms &alarms)
    : m_journal(std::move(journal))
{
    connect(
        m_journal.get(), &storage::Journal::fileFailed, this, [this, &alarms](const QString &why) {
            alarms.set(!why.isEmpty(), u"journal-failed"_s, m_journal->node(),
                {u"events are kept in memory only: %1"_s.arg(why),
                    u"free up disk space or change log.journal"_s});
        });
    connect(&alarms, &Alarms::raised, this, [this](const control::AlarmRow &alarm) {
        QCborMap detail{{u"code"_s, alarm.code}, {u"node"_s, alarm.node}, {u"text"_s, alarm.text}};
        control::addOutput(detail, alarm.output);
        record(EventKind::Alarm, detail);
    });
    connect(&alarms, &Alarms::cleared, this, [this](const control::AlarmRow &alarm) {
        record(EventKind::AlarmCleared, {{u"code"_s, alarm.code}, {u"node"_s, alarm.node}});
    });
}

void EventLog::record(EventKind kind, QCborMap detail, std::optional<Term> term)
{
    const EventName name = nameOf(kind);
    if (*name.reason != '\0')
        detail[u"reason"_s] = QString::fromLatin1(name.reason);
    record(QString::fromLatin1(name.name), detail, term);
}

void EventLog::record(const QString &event, const QCborMap &detail, std::optional<Term> term)
{
    const Term now = m_election != nullptr ? m_election->situation().term : Term{};
    m_journal->append(event, term && *term != Term{} ? *term : now, detail);
    Q_EMIT recorded(event);
}

} // namespace clustd::node
