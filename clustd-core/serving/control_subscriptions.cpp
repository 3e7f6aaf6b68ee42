// What subscribers are told, and what other machines tell us: the journal and the state of the
// cluster.

#include "serving/control_server.h"
#include "serving/requester.h"
#include "storage/journal.h"
#include "util/log_categories.h"
#include "wire/codec.h"

#include <QPointer>

#include <algorithm>

namespace clustd::serving {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

// What one `journal` event may hold, and how much of the past a new subscriber gets: well under the
// send queues of docs/PROTOCOL.md, so that history never costs a link.
constexpr storage::Journal::Extent kPushMax{200, 64 * 1024};
/// To a machine: heartbeats wait behind it, see control_turns.cpp.
constexpr storage::Journal::Extent kPushMaxToMachine{200, 2 * 1024};
constexpr std::size_t kBacklogClient = 1000;
constexpr std::size_t kBacklogMachine = 300;
/// How long a machine may take to begin telling its events before it is asked again.
constexpr auto kJournalWait = 3s;
// The times of JournalPace.
constexpr auto kSubscriptionPause = 3000ms;
constexpr auto kSubscriptionInterval = 400ms;
constexpr auto kOwnEventsDelay = 1s;

} // namespace

void ControlServer::askForJournal(const std::shared_ptr<Requester> &machine)
{
    if (!m_backend.counts(machine->machine))
        return; // Asked again with each tick: it may be named later.
    const QString name = machine->name;
    const quint64 since = machine->askedSince.value_or(m_backend.journal().heardUpTo(name));
    machine->askedSince = since;
    const bool isSent = ask(machine, u"subscribe"_s, {{u"since"_s, qint64(since)}}, {},
        kJournalWait,
        [server = QPointer<ControlServer>(this), machine, since](const Answer &answer) {
            if (!server || machine->isGone)
                return;
            if (!answer) {
                // A question is lost with its link where the other side has just closed that
                // one as a duplicate.
                const bool isLost = answer.error().code == u"timeout";
                machine->journal = isLost ? Requester::Journal::Wanted : Requester::Journal::Told;
                qCDebug(lcControl).noquote()
                    << machine->name << "does not report its events:" << answer.error().message
                    << (isLost ? "-> retrying" : "-> skipped");
                return;
            }
            machine->journal = Requester::Journal::Told;
            machine->askedSince.reset();
            const qint64 next = answer->value(u"next"_s).toInteger(-1);
            if (since > 0 && next >= 0 && static_cast<quint64>(next) < since) {
                // It counts anew: its journal file was lost.
                server->m_backend.journal().forgetNumbersOf(machine->name);
                server->askForJournal(machine);
            }
        },
        {});
    machine->journal = isSent ? Requester::Journal::Asked : Requester::Journal::Wanted;
}

void ControlServer::askForJournalAgain(const election::NodeIncarnation &machine)
{
    const auto known = m_machines.find(machine.machine);
    if (known == m_machines.end() || known->second->machine != machine)
        return;
    // Events that arrive until the question is sent may follow a gap.
    Requester &requester = *known->second;
    requester.askedSince
        = requester.askedSince.value_or(m_backend.journal().heardUpTo(requester.name));
    if (requester.journal != Requester::Journal::Wanted || !m_journalPace.spacesSubscriptions)
        askForJournal(known->second);
}

void ControlServer::askForWantedJournals()
{
    for (const auto &[id, machine] : m_machines) {
        if (machine->journal != Requester::Journal::Wanted)
            continue;
        if (!m_journalPace.spacesSubscriptions)
            askForJournal(machine);
        else if (!m_nextSubscription.isActive())
            m_nextSubscription.start(kSubscriptionPause);
    }
}

/// The machines take turns, beginning after this one, so that none is asked by all at once.
void ControlServer::askForNextJournal()
{
    if (m_lastAskedMachine == NodeId{})
        m_lastAskedMachine = NodeId{m_backend.journal().node().toStdString()};
    const auto isWanted
        = [](const auto &entry) { return entry.second->journal == Requester::Journal::Wanted; };
    auto next
        = std::find_if(m_machines.upper_bound(m_lastAskedMachine), m_machines.end(), isWanted);
    if (next == m_machines.end())
        next = std::ranges::find_if(m_machines, isWanted);
    if (next == m_machines.end())
        return;
    m_lastAskedMachine = next->first;
    m_nextSubscription.start(
        m_journalPace.awaitsElection ? kSubscriptionPause : kSubscriptionInterval);
    askForJournal(next->second);
}

bool ControlServer::hasSubscribedClients() const
{
    return std::ranges::any_of(
        m_clients, [](const auto &entry) { return entry.second->subscription.has_value(); });
}

void ControlServer::publish(const control::ClusterStatus &status)
{
    // The status is encoded once for all clients that may see the same.
    std::map<bool, std::optional<wire::Encoded>> encodings;
    for (const auto &[id, client] : m_clients) {
        if (!client->subscription)
            continue;
        std::optional<wire::Encoded> &encoded = encodings[client->maySeeOutput()];
        if (!encoded) {
            const QCborMap shown = control::toCbor(
                client->maySeeOutput() ? status : control::withholdOutput(status));
            encoded = wire::encodeEvent("cluster", "cluster", wire::CborBytes(QCborValue(shown)));
        }
        client->subscription->cluster = encoded;
        queue(client);
    }
}

void ControlServer::armFlush()
{
    if (m_flush.isActive())
        return;
    const auto sinceLast = m_clock.now() - m_flushedAt;
    const Duration left
        = sinceLast >= kFlushInterval ? Duration::zero() : kFlushInterval - sinceLast;
    // At the next turn at the earliest, so that what happens in one turn is told at once.
    m_flush.start(std::chrono::ceil<std::chrono::milliseconds>(left));
}

void ControlServer::flush()
{
    m_flushedAt = m_clock.now();
    for (const auto &[id, client] : m_clients)
        offerEvents(client);
    if (m_flushedOwnSeq == m_backend.journal().lastOwnSeq())
        return; // A machine gets only this machine's own events.
    if (!m_journalPace.collectsOwnEvents)
        flushToMachines();
    else if (!m_flushToMachines.isActive())
        m_flushToMachines.start(kOwnEventsDelay);
}

void ControlServer::flushToMachines()
{
    m_flushedOwnSeq = m_backend.journal().lastOwnSeq();
    for (const auto &[id, machine] : m_machines)
        offerEvents(machine);
}

void ControlServer::offerEvents(const std::shared_ptr<Requester> &requester)
{
    if (requester->subscription)
        requester->subscription->last = m_backend.journal().lastSeq();
    if (requester->hasNews())
        queue(requester);
}

void ControlServer::sendLastEvents()
{
    flushToMachines();
    const auto machines = m_machines; // A failed send may remove one.
    for (const auto &[id, machine] : machines) {
        while (machine->hasNews())
            tellNews(*machine);
    }
}

/// One message of what @p requester does not know yet.
void ControlServer::tellNews(Requester &requester)
{
    Requester::Subscription &subscription = *requester.subscription;
    if (const auto cluster = std::exchange(subscription.cluster, std::nullopt)) {
        send(requester, *cluster);
        return;
    }
    const storage::Journal &journal = m_backend.journal();
    const auto whose
        = requester.isMachine() ? storage::Journal::Whose::Own : storage::Journal::Whose::All;
    const auto output = requester.maySeeOutput() ? storage::Journal::Output::Shown
                                                 : storage::Journal::Output::Withheld;
    const std::size_t backlog = requester.isMachine() ? kBacklogMachine : kBacklogClient;
    subscription.last = journal.lastSeq();
    // Who is far behind gets the newest; that some are left out shows in their numbers. Once a
    // machine has begun to receive, it gets everything.
    const bool maySkip = !std::exchange(subscription.hasBegun, true) || !requester.isMachine();
    if (maySkip && subscription.last - subscription.next > backlog) {
        const storage::Journal::Page newest = journal.newest(
            {backlog}, whose, storage::Journal::Output::Shown, subscription.filter);
        if (newest.first > 0)
            subscription.next = std::max<quint64>(subscription.next, newest.first - 1);
    }
    const storage::Journal::Page page = journal.after(subscription.next,
        requester.isMachine() ? kPushMaxToMachine : kPushMax, whose, output, subscription.filter);
    subscription.next = page.next;
    if (!page.entries.empty())
        send(requester,
            wire::encodeEvent("journal", "entries", wire::CborBytes::array(page.entries)));
}

void ControlServer::tick()
{
    giveUpOverdue();
    askForWantedJournals();
}

} // namespace clustd::serving
