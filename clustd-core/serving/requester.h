#pragma once

#include "control/event_filter.h"
#include "control/map_reader.h"
#include "serving/control_server.h"

#include <deque>

/// Inner parts of the control server, shared by its source files.
namespace clustd::serving {

/// Who may ask what.
enum class Audience {
    Look, ///< observer, admin, node
    Act, ///< admin, node
    None, ///< The role `driver`, which only derives keys
    Join ///< joiner
};
[[nodiscard]] Audience audienceOf(crypto::PeerRole role);

/// One that may ask: a client or a machine, for as long as its link lasts.
struct ControlServer::Requester
{
    std::optional<mesh::ClientId> client; ///< Else it is the machine
    election::NodeIncarnation machine;
    crypto::PeerRole role = crypto::PeerRole::Observer;
    QString name;
    bool isGone = false;

    std::set<quint64> open; ///< Numbers of its unanswered requests
    std::set<quint64> cancelled; ///< Those of them that it has cancelled
    std::deque<wire::Request> waiting; ///< Those of them whose turn has not come
    bool isQueued = false; ///< Stands in m_queue
    bool wasToldNews = false; ///< At its last turn, instead of an answer

    struct Subscription
    {
        quint64 next = 0; ///< Journal number up to which it was told
        quint64 last = 0; ///< And up to which there was something to tell
        std::optional<wire::Encoded> cluster; ///< To be told
        control::EventFilter filter; ///< Of the events
        bool hasBegun = false; ///< Whether it has been sent any events
    };
    std::optional<Subscription> subscription;

    /// Whether we are told a machine's events, are just asking for them, or have to ask.
    enum class Journal { Wanted, Asked, Told };
    Journal journal = Journal::Wanted;
    /// From where we asked for them, until it is answered: what comes meanwhile may have a gap
    /// before it, since the rest was lost with a link.
    std::optional<quint64> askedSince;

    [[nodiscard]] bool isMachine() const { return !client; }
    /// What drivers printed is for those who may act. This is asked wherever an answer or an event
    /// could hold it.
    [[nodiscard]] bool maySeeOutput() const { return audienceOf(role) == Audience::Act; }
    [[nodiscard]] bool hasNews() const
    {
        return subscription && (subscription->cluster || subscription->next < subscription->last);
    }
    [[nodiscard]] bool hasWork() const { return !waiting.empty() || hasNews(); }
    /// "admin/alice", "node/cm-2".
    [[nodiscard]] QString text() const
    {
        return QString::fromLatin1(crypto::toText(role)) + u'/' + name;
    }
};

/// A request of ours to another machine.
struct ControlServer::PassedOn
{
    election::NodeIncarnation to;
    Instant deadline{};
    Reply reply;
    std::function<void(const QString &)> progress;
    IsCancelled isCancelled = {}; ///< Empty if no cancellation remains to be forwarded.
};

struct ControlServer::Method
{
    QString name;
    Audience audience = Audience::Look;
    Handler handler = nullptr;
};

/// A request together with its sender.
struct ControlServer::Call
{
    std::shared_ptr<Requester> requester;
    wire::Request request;

    /// Returns a reader for the parameters, which reports a fault if one is not in @p known.
    [[nodiscard]] control::MapReader parameters(const QStringList &known) const
    {
        control::MapReader reader(request.params);
        reader.allowOnly(known);
        return reader;
    }
    [[nodiscard]] IsCancelled cancellation() const
    {
        return [from = requester, id = request.id] {
            return from->isGone || from->cancelled.contains(id);
        };
    }
    /// Returns the original sender, even if another machine has forwarded the request.
    [[nodiscard]] Asker asker() const
    {
        return request.onBehalfOf.isEmpty() ? requester->text() : request.onBehalfOf;
    }
};

} // namespace clustd::serving
