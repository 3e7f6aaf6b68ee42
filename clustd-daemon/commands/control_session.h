#pragma once

#include "arguments.h"
#include "config/config.h"
#include "control/control_client.h"

#include <QJsonObject>
#include <QUrl>

#include <memory>

namespace clustd::daemon {

/// A command's conversation with a daemon: that of this machine over its socket, or over the
/// network any one of the cluster, as admin "cli" under the secret of the configuration or as whom
/// a token says. Thread: main. Blocks in an event loop of its own.
class ControlSession
{
public:
    enum class Reach {
        OneMachine, ///< Ends when that one is lost
        AnyMachine ///< Goes on with the other machines of the configuration, and connects again
    };
    /// Prints what is wrong with the configuration or the token; the exit code then says which.
    [[nodiscard]] static std::expected<std::unique_ptr<ControlSession>, ExitCode> make(
        const Arguments &arguments, Reach reach = Reach::OneMachine);

    /// To the daemon of this machine.
    [[nodiscard]] static Result<std::unique_ptr<ControlSession>> toOwn(
        const config::Config &config);

    /// To the daemon at @p uri alone, under the secrets of @p config.
    [[nodiscard]] static Result<std::unique_ptr<ControlSession>> makeFor(
        const config::Config &config, const QUrl &uri);

    /// To the daemon at @p uri alone, as whom a token says.
    [[nodiscard]] static std::unique_ptr<ControlSession> makeWith(
        crypto::Credentials token, const QUrl &uri);

    using Answer = control::ControlClient::Answer;
    /// Asks and waits; connects first where that is still to be done.
    /// Errors: those of the protocol, `timeout`, and `unreachable` or `forbidden`
    /// when there is no connection; once it was lost, these come at once.
    [[nodiscard]] Answer request(const QString &method, const QCborMap &params = {},
        std::chrono::milliseconds timeout = kUsual);

    /// Asks for `get_cluster`.
    [[nodiscard]] Result<control::ClusterStatus> status(std::chrono::milliseconds timeout = kUsual);

    /// What another machine sees: one that hears a master and a majority, where the machine that
    /// was asked (@p own) does not, or does not answer (nullptr). Waits up to kElsewhere for it.
    struct View
    {
        QUrl where;
        control::ClusterStatus status;
    };
    [[nodiscard]] std::optional<View> viewFromElsewhere(const control::ClusterStatus *own) const;
    [[nodiscard]] std::vector<crypto::Credentials> credentialsElsewhere() const;
    /// To the machine at @p uri, as the same person.
    [[nodiscard]] std::unique_ptr<ControlSession> elsewhere(const QUrl &uri) const;

    [[nodiscard]] control::ControlClient &client() { return *m_client; }
    /// Whom it speaks to, for messages.
    [[nodiscard]] QString where() const { return m_where; }

    static constexpr std::chrono::milliseconds kUsual{8000};
    static constexpr std::chrono::milliseconds kElsewhere{2000};

private:
    ControlSession() = default;
    [[nodiscard]] static std::unique_ptr<ControlSession> to(
        const QUrl &uri, std::vector<crypto::Credentials> who);

    std::unique_ptr<control::ControlClient> m_client;
    QString m_where;
    std::vector<QUrl> m_others; ///< Of the configuration
    std::optional<config::Cluster>
        m_cluster; ///< Whose secrets open the others, unless a token does
    std::optional<crypto::Credentials> m_token;
    bool m_isOpen = false;
    QString m_trouble; ///< Why the daemon of this machine does not run, if it is to be asked
    std::optional<Error> m_lost; ///< Why there is no connection any more
};

/// Where this user can use neither the daemon's socket nor the secret: says who may ask.
[[nodiscard]] std::optional<Error> whyUserMayNotAsk(const Arguments &arguments);

/// Returns the error Forbidden if this user lacks the permission to read the configuration file.
[[nodiscard]] std::optional<Error> whyUserMayNotReadConfig(const Arguments &arguments);

/// What the daemon of @p server listens on, seen from its own machine.
[[nodiscard]] QUrl ownUri(const config::Server &server);

/// Opens a session, asks once and reports a failure; with --json as {schema, ok: false, code,
/// error} on standard output too. A failure returns the command's exit code.
[[nodiscard]] std::expected<QCborMap, ExitCode> askOnce(const Arguments &arguments,
    const QString &method, const QCborMap &params,
    std::chrono::milliseconds timeout = ControlSession::kUsual);
[[nodiscard]] ExitCode reportRefusal(
    const Arguments &arguments, const wire::ResponseError &error, const QString &where);

/// After a pause or its end: notes on standard error which machines have not confirmed it yet.
void noteUnconfirmed(const QCborMap &data);

/// For --json of an action that was done: {schema, ok: true} and @p data.
[[nodiscard]] QJsonObject doneJson(const QCborMap &data);

/// Waits without blocking the open sessions.
void processEventsFor(std::chrono::milliseconds span);

} // namespace clustd::daemon
