#pragma once

#include "runner/messages.h"
#include "runner/packet_socket.h"
#include "runner/packets.h"

#include <QObject>

#include <optional>

namespace clustd::runner {

/// The daemon's end of what it and the runner say to each other.
///
/// Thread: the cluster thread. Owner: the daemon.
/// Errors: a runner that is gone is lost(): the guard stops everything, and this process must end.
class RunnerLine : public QObject
{
    Q_OBJECT
public:
    explicit RunnerLine(Descriptor end, QObject *parent = nullptr);

    void say(const FromDaemon &message) { m_socket.send(pack(message)); }

    /// See PacketSocket.
    [[nodiscard]] Instant unreadSince() const { return m_socket.unreadSince(); }

    /// Waits for the answer; what else comes meanwhile is heard later. Nothing after @p most.
    template <typename Answer>
    [[nodiscard]] std::optional<Answer> ask(const FromDaemon &question, int most = kAnswerWithinMs)
    {
        say(question);
        std::optional<FromRunner> answer;
        m_socket.waitFor(
            [&answer](const QByteArray &packet) {
                answer = unpack<FromRunner>(packet);
                return answer && std::holds_alternative<Answer>(*answer);
            },
            most);
        return answer && std::holds_alternative<Answer>(*answer)
            ? std::optional(std::get<Answer>(*answer))
            : std::nullopt;
    }

Q_SIGNALS:
    void heard(const clustd::runner::FromRunner &news);
    void lost();

private:
    /// The runner reads a file; a lease bears more than that.
    static constexpr int kAnswerWithinMs = 2000;

    PacketSocket m_socket;
};

} // namespace clustd::runner
