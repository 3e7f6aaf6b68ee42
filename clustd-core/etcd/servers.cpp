#include "etcd/servers.h"

#include "etcd/trouble.h"

#include <QJsonDocument>
#include <QNetworkReply>
#include <QNetworkRequest>
#include <QPointer>
#include <QTimer>

#include <algorithm>
#include <utility>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr int kCalm = 10; ///< How many times as long is waited for what can wait
constexpr int kRefusalsCounted = 3; ///< Then the time between two logins doubles no more

std::chrono::milliseconds rounded(Duration span)
{
    return std::chrono::ceil<std::chrono::milliseconds>(span);
}

} // namespace

/// One request, at one server after the other.
class Servers::Question : public QObject
{
public:
    /// @p code of the last trouble, see Trouble::code
    using Ended = std::function<void(const Result<QJsonObject> &answer, int code)>;

    Question(Servers &servers, QString path, const QJsonObject &body, bool isLogin, Ended done,
        Urgency urgency)
        : QObject(&servers)
        , m_servers(servers)
        , m_path(std::move(path))
        , m_body(body)
        , m_isLogin(isLogin)
        , m_done(std::move(done))
        , m_slowAfter(
              rounded(servers.m_patience.slowAfter * (urgency == Urgency::CanWait ? kCalm : 1)))
        , m_giveUpAfter(
              rounded(servers.m_patience.giveUpAfter * (urgency == Urgency::CanWait ? kCalm : 1)))
        , m_first(servers.m_preferred)
        , m_askedMax(urgency == Urgency::OneServer ? 1 : servers.count())
    {
        if (urgency == Urgency::OneServer) // Until it answers.
            servers.m_preferred = (m_first + 1) % servers.count();
        for (QTimer *timer : {&m_slow, &m_giveUp}) {
            timer->setSingleShot(true);
            timer->setTimerType(Qt::PreciseTimer);
        }
        connect(&m_slow, &QTimer::timeout, this, [this] { askNext(); });
        connect(&m_giveUp, &QTimer::timeout, this, [this] { giveUp(); });
        m_giveUp.start(m_giveUpAfter);
    }

    void begin()
    {
        if (m_isLogin) {
            askNext();
            return;
        }
        m_servers.logIn([question = QPointer(this)](const Result<void> &loggedIn) {
            if (!question || !question->m_done)
                return;
            if (!loggedIn) {
                question->m_remedy = loggedIn.error().remedy;
                question->end(question->failure(loggedIn.error().what));
                return;
            }
            question->m_token = question->m_servers.m_token;
            question->askNext();
        });
    }

private:
    void giveUp()
    {
        end(failure(m_silent.join(u", "_s) + u": no answer within "_s
            + QString::number(m_giveUpAfter.count()) + u" ms"_s));
    }

    void askNext()
    {
        if (m_asked >= m_askedMax)
            return;
        const qsizetype server = (m_first + m_asked++) % m_servers.count();
        m_silent.append(m_servers.nameOf(server));
        QNetworkReply *reply = m_servers.stream(*m_servers.m_manager, server, m_path, m_body);
        reply->setParent(this);
        connect(reply, &QNetworkReply::finished, this, [this, reply, server] {
            m_silent.removeOne(m_servers.nameOf(server));
            take(*reply, server);
        });
        if (m_asked < m_askedMax)
            m_slow.start(m_slowAfter);
    }

    void take(QNetworkReply &reply, qsizetype server)
    {
        if (!m_done)
            return;
        const QByteArray body = reply.readAll();
        const std::optional<Trouble> trouble = troubleOf(reply, body);
        if (!trouble) {
            m_servers.m_preferred = server;
            end(QJsonDocument::fromJson(body).object());
            return;
        }
        m_code = trouble->code;
        // Also what a server says to a token from before its users were changed.
        if ((m_code == kUnauthenticated || m_code == kInvalidArgument) && logInAgain())
            return;
        m_troubles.append(m_servers.nameOf(server) + u": "_s + trouble->what);
        if (!trouble->remedy.isEmpty())
            m_remedy = trouble->remedy;
        m_isHungUp = m_isHungUp || reply.error() == QNetworkReply::RemoteHostClosedError;
        if (m_isLogin && (m_code == kInvalidArgument || m_code == kFailedPrecondition))
            end(failure({})); // All servers have the same users.
        else if (m_asked < m_askedMax)
            askNext();
        // Some releases say nothing to a token that is no longer good.
        else if (m_silent.isEmpty()
            && !(m_isHungUp && m_askedMax == m_servers.count() && logInAgain()))
            end(failure({}));
    }

    /// False: that was done already, or is of no use.
    [[nodiscard]] bool logInAgain()
    {
        if (m_isLogin || m_servers.m_credentials.user.isEmpty()
            || std::exchange(m_hasLoggedIn, true))
            return false;
        // Somebody else may have done so since.
        if (m_servers.m_token == m_token)
            m_servers.forgetToken();
        m_slow.stop();
        m_asked = 0;
        begin();
        return true;
    }

    [[nodiscard]] tl::unexpected<Error> failure(const QString &why) const
    {
        QStringList troubles = m_troubles;
        if (!why.isEmpty())
            troubles.append(why);
        return fail(ErrorCode::Unreachable, u"etcd"_s, troubles.join(u"; "_s), m_remedy);
    }

    void end(const Result<QJsonObject> &result)
    {
        m_slow.stop();
        m_giveUp.stop();
        deleteLater();
        // Replies that are still open end with this object, and their connections with them.
        if (const Ended done = std::exchange(m_done, {}))
            done(result, m_code);
    }

    Servers &m_servers;
    const QString m_path;
    const QJsonObject m_body;
    const bool m_isLogin;
    Ended m_done;
    const std::chrono::milliseconds m_slowAfter;
    const std::chrono::milliseconds m_giveUpAfter;
    const qsizetype m_first;
    const qsizetype m_askedMax;
    qsizetype m_asked = 0;
    QStringList m_silent; ///< Asked, and has not answered
    QByteArray m_token; ///< With which it asks
    bool m_hasLoggedIn = false; ///< Once more, since that was refused
    bool m_isHungUp = false; ///< By a server, without an answer
    int m_code = 0;
    QStringList m_troubles;
    QString m_remedy;
    QTimer m_slow;
    QTimer m_giveUp;
};

Servers::Servers(Credentials credentials, Patience patience, QObject *parent)
    : QObject(parent)
    , m_credentials(std::move(credentials))
    , m_patience(patience)
    , m_manager(std::make_unique<QNetworkAccessManager>())
{
}

/// Questions have replies of the manager, so they go first.
Servers::~Servers()
{
    qDeleteAll(findChildren<QObject *>(QString(), Qt::FindDirectChildrenOnly));
}

QString Servers::nameOf(qsizetype server) const
{
    return m_credentials.endpoints[server].toString();
}

void Servers::renew(const Credentials &credentials)
{
    if (credentials.password != m_credentials.password)
        m_former = present();
    if (credentials.user != m_credentials.user)
        forgetToken();
    m_credentials = credentials;
    ++m_renewals;
    m_refusals = 0;
    m_refusedUntil = {};
    // One manager shows the certificate for ever with which it reached a server first.
    m_formerManager = std::exchange(m_manager, std::make_unique<QNetworkAccessManager>());
}

void Servers::ask(const QString &path, const QJsonObject &body, Done done, Urgency urgency)
{
    const auto ended = [done = std::move(done)](
                           const Result<QJsonObject> &answer, int /*code*/) { done(answer); };
    (new Question(*this, path, body, false, ended, urgency))->begin();
}

QNetworkRequest Servers::requestTo(qsizetype server, const QString &path) const
{
    QUrl url = m_credentials.endpoints[server];
    url.setPath(path);
    QNetworkRequest request(url);
    // With HTTP/2 all would share one connection, and wait together when it hangs.
    request.setAttribute(QNetworkRequest::Http2AllowedAttribute, false);
    request.setAttribute(
        QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::ManualRedirectPolicy);
    if (url.scheme() == u"https")
        request.setSslConfiguration(m_credentials.tls);
    if (!m_token.isEmpty())
        request.setRawHeader("Authorization", m_token);
    return request;
}

QNetworkReply *Servers::stream(QNetworkAccessManager &manager, qsizetype server,
    const QString &path, const QJsonObject &body) const
{
    QNetworkRequest request = requestTo(server, path);
    request.setHeader(QNetworkRequest::ContentTypeHeader, u"application/json"_s);
    return manager.post(request, QJsonDocument(body).toJson(QJsonDocument::Compact));
}

QNetworkReply *Servers::read(qsizetype server, const QString &path)
{
    QNetworkRequest request = requestTo(server, path);
    request.setTransferTimeout(
        int(std::max(rounded(m_patience.giveUpAfter), std::chrono::milliseconds(1000)).count()));
    return m_manager->get(request);
}

void Servers::forgetToken()
{
    m_token.clear();
    m_needsNoLogin = false;
}

void Servers::logIn(LoggedIn then)
{
    if (m_credentials.user.isEmpty() || !m_token.isEmpty() || m_needsNoLogin) {
        then({});
        return;
    }
    m_waiting.push_back(std::move(then));
    if (m_waiting.size() > 1)
        return;
    if (m_refusedUntil.hasExpired())
        tryLogin(present());
    else
        QMetaObject::invokeMethod(
            this, [this] { endLogin(fail(m_refusal)); }, Qt::QueuedConnection);
}

void Servers::tryLogin(const Login &login)
{
    const auto done = [this, login, renewals = m_renewals](
                          const Result<QJsonObject> &answer, int code) {
        const bool isRefused = !answer && code == kInvalidArgument;
        if (isRefused && renewals != m_renewals) {
            tryLogin(present());
            return;
        }
        if (isRefused && login == present() && !m_former.user.isEmpty()) {
            tryLogin(m_former);
            return;
        }
        m_token = answer ? (*answer)[u"token"].toString().toLatin1() : QByteArray();
        m_needsNoLogin = !answer && code == kFailedPrecondition;
        if (!m_token.isEmpty() || m_needsNoLogin) {
            m_refusals = 0;
            endLogin({});
            return;
        }
        m_refusal = answer ? Error{ErrorCode::Unreachable, {}, u"etcd returned no auth token"_s, {}}
                           : answer.error();
        m_refusal.what = u"login as "_s + login.user + u": "_s + m_refusal.what;
        if (isRefused) {
            m_refusedUntil.setRemainingTime(rounded(m_patience.retryAfter * (1 << m_refusals)));
            m_refusals = std::min(m_refusals + 1, kRefusalsCounted);
        }
        endLogin(fail(m_refusal));
    };
    const QJsonObject body{{u"name"_s, login.user}, {u"password"_s, login.password}};
    (new Question(*this, u"/v3/auth/authenticate"_s, body, true, done, Urgency::Now))->begin();
}

void Servers::endLogin(const Result<void> &result)
{
    for (const LoggedIn &waiting : std::exchange(m_waiting, {}))
        waiting(result);
}

} // namespace clustd::etcd
