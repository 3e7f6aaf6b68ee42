#pragma once

#include "etcd/access.h"
#include "util/instant.h"

#include <QDeadlineTimer>
#include <QJsonObject>
#include <QNetworkAccessManager>
#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>
#include <memory>
#include <vector>

class QNetworkReply;

namespace clustd::etcd {

class ServerAddress;

/// How long is waited for etcd; everything follows from the election's timing.
struct Patience
{
    Duration slowAfter{}; ///< Then the next server is asked as well
    Duration giveUpAfter{};
    Duration retryAfter{}; ///< Between two attempts at what may wait
};

enum class Urgency {
    Lease, ///< As Now, and so is a login that it needs: the lease depends on this request
    Now, ///< The next server is asked soon
    CanWait, ///< Ten times as long; a server that is merely busy gets no more to do
    OneServer ///< As CanWait, but no second one. If it is silent, the next request begins elsewhere
};

/// The servers of one etcd: asks them one after the other until one has answered, in the middle of
/// a request too, and logs in where that is needed. Whoever answered last is asked first.
///
/// A request may therefore reach several servers. Thread: the cluster thread. Owner: EtcdRegister.
class Servers : public QObject
{
public:
    Servers(Credentials credentials, Patience patience, QObject *parent = nullptr);
    ~Servers() override;

    /// New certificates and another password hold from now on: for new connections, and for the
    /// next login. The servers are the same.
    void renew(const Credentials &credentials);

    using Done = std::function<void(const Result<QJsonObject> &)>;
    /// @p done is called once, later; never after this object is gone. The error is Refused if
    /// the request names a lease that has expired, and otherwise Unreachable.
    /// @param path below the endpoint: "/v3/kv/range"
    void ask(
        const QString &path, const QJsonObject &body, Done done, Urgency urgency = Urgency::Now);

    /// Tests whether @p server is part of etcd's quorum. This needs no login.
    void probe(qsizetype server, Done done);
    /// Probes any server, with this object's certificates.
    void probe(const QUrl &server, Done done);

    using LoggedIn = std::function<void(const Result<void> &)>;
    /// @p then is called once, at once where there is a token or none is needed; never after this
    /// object is gone.
    void logIn(LoggedIn then, Urgency urgency = Urgency::CanWait);
    /// A request that streams its answer, for who reads it itself, after logIn(). @p manager is the
    /// reader's own: one manager opens only six connections to a server.
    [[nodiscard]] QNetworkReply *stream(QNetworkAccessManager &manager, qsizetype server,
        const QString &path, const QJsonObject &body, const QByteArray &token,
        qsizetype address = 0) const;
    /// What a server answers to a GET. Ends after Patience::giveUpAfter, or a second.
    [[nodiscard]] QNetworkReply *read(qsizetype server, const QString &path);
    [[nodiscard]] qsizetype count() const { return m_credentials.endpoints.size(); }
    [[nodiscard]] const QList<QUrl> &endpoints() const { return m_credentials.endpoints; }
    [[nodiscard]] QString nameOf(qsizetype server) const;
    [[nodiscard]] const Patience &patience() const { return m_patience; }
    [[nodiscard]] const QByteArray &token() const { return m_token; }
    /// The token is no longer good: the next request logs in again.
    void forgetToken();

private:
    [[nodiscard]] QNetworkRequest requestTo(
        qsizetype server, const QString &path, qsizetype address) const;

    class Question;
    friend class Question;

    struct Login
    {
        QString user;
        QString password;

        friend bool operator==(const Login &, const Login &) = default;
    };
    [[nodiscard]] Login present() const { return {m_credentials.user, m_credentials.password}; }
    void findWorkingServer(Done done);
    void testToken();
    void beginLogin();
    void tryLogin(const Login &login);
    void backOff(const Error &error, bool isRefused);
    void endLogin(const Result<void> &result);

    Credentials m_credentials;
    Login m_former; ///< Of before renew(): etcd may not have the new password yet
    int m_renewals = 0;
    const Patience m_patience;
    std::unique_ptr<QNetworkAccessManager> m_manager;
    /// The connections of before renew(): what was asked then is still answered.
    std::unique_ptr<QNetworkAccessManager> m_formerManager;
    QList<ServerAddress *> m_addresses; ///< These children follow the order of the endpoints.
    qsizetype m_preferred = 0;
    QByteArray m_token;
    bool m_needsNoLogin = false; ///< etcd has no users
    std::vector<LoggedIn> m_waiting; ///< For the token
    QPointer<Question> m_login; ///< Null unless a password is being checked.
    bool m_isLoginUrgent = false; ///< A request of Urgency::Lease waits for the token.
    bool m_hasHadToken = false; ///< The last login has succeeded.
    QTimer m_loginDelay; ///< Runs while a login lets those of the masters go first.
    bool m_isTestingToken = false;
    bool m_wasPasswordRefused = false; ///< By the last login, as opposed to a failure of etcd.
    Error m_refusal; ///< Of the last login, until m_refusedUntil
    QDeadlineTimer m_refusedUntil; ///< A login costs etcd more than a hundred other requests
    int m_refusals = 0; ///< In a row
};

} // namespace clustd::etcd
