#include "etcd/question.h"

#include "etcd/server_address.h"
#include "etcd/trouble.h"

#include <QJsonDocument>
#include <QNetworkReply>

#include <utility>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr int kCanWaitFactor = 10;
/// etcd finishes a password check even if its client has given up, so a retry only adds load.
constexpr std::chrono::seconds kLoginTimeout{60};

std::chrono::milliseconds rounded(Duration span)
{
    return std::chrono::ceil<std::chrono::milliseconds>(span);
}

} // namespace

Servers::Question::Question(
    Servers &servers, Kind kind, QString path, QJsonObject body, Urgency urgency, Ended done)
    : QObject(&servers)
    , m_servers(servers)
    , m_kind(kind)
    , m_path(std::move(path))
    , m_body(std::move(body))
    , m_urgency(urgency)
    , m_done(std::move(done))
    , m_askedMax(urgency == Urgency::OneServer ? 1 : servers.count())
{
    for (QTimer *timer : {&m_slow, &m_giveUp}) {
        timer->setSingleShot(true);
        timer->setTimerType(Qt::PreciseTimer);
    }
    connect(&m_slow, &QTimer::timeout, this, [this] { askNext(); });
    connect(&m_giveUp, &QTimer::timeout, this, [this] { giveUp(); });
    const Patience &patience = servers.m_patience;
    const int factor
        = urgency == Urgency::CanWait || urgency == Urgency::OneServer ? kCanWaitFactor : 1;
    const bool isLogin = kind == Kind::Login;
    m_slow.setInterval(isLogin ? kLoginTimeout / 2 : rounded(patience.slowAfter * factor));
    m_giveUp.start(isLogin ? kLoginTimeout : rounded(patience.giveUpAfter * factor));
}

void Servers::Question::begin()
{
    if (m_kind != Kind::Request)
        return askNext();
    m_servers.logIn(
        [this, question = QPointer(this)](const Result<void> &loggedIn) {
            if (!question || !m_done)
                return;
            if (!loggedIn) {
                m_remedy = loggedIn.error().remedy;
                return endWithFailure(loggedIn.error().what);
            }
            m_token = m_servers.m_token;
            askNext();
        },
        m_urgency);
}

void Servers::Question::beginAt(qsizetype server)
{
    m_onlyServer = server;
    m_askedMax = 1;
    begin();
}

void Servers::Question::hurry()
{
    // An earlier second login would double the load when all masters log in together.
    const std::chrono::milliseconds soon = rounded(m_servers.m_patience.giveUpAfter / 2);
    if (m_slow.intervalAsDuration() > soon)
        m_slow.setInterval(soon);
}

void Servers::Question::giveUp()
{
    m_code = kDeadlineExceeded;
    const QString who = m_silent.isEmpty() ? u"login as "_s + m_servers.m_credentials.user
                                           : m_silent.join(u", "_s);
    endWithFailure(u"%1: no answer within %2 ms"_s.arg(who, QString::number(m_giveUp.interval())));
}

void Servers::Question::askNext()
{
    if (m_asked >= m_askedMax)
        return;
    if (m_asked == 0)
        m_first = m_onlyServer.value_or(m_servers.m_preferred);
    if (m_urgency == Urgency::OneServer) // The answer makes this server the preferred one again.
        m_servers.m_preferred = (m_first + 1) % m_servers.count();
    const qsizetype server = (m_first + m_asked++) % m_servers.count();
    m_silent.append(m_servers.nameOf(server));
    send(server, 0);
    if (m_asked < m_askedMax)
        m_slow.start();
}

void Servers::Question::send(qsizetype server, qsizetype address)
{
    QNetworkReply *reply
        = m_servers.stream(*m_servers.m_manager, server, m_path, m_body, m_token, address);
    reply->setParent(this);
    connect(reply, &QNetworkReply::finished, this, [this, reply, server, address] {
        if (m_done && address + 1 < m_servers.m_addresses[server]->count()
            && (reply->error() == QNetworkReply::ConnectionRefusedError
                || reply->error() == QNetworkReply::UnknownNetworkError))
            return send(server, address + 1);
        m_silent.removeOne(m_servers.nameOf(server));
        take(*reply, server);
    });
}

void Servers::Question::take(QNetworkReply &reply, qsizetype server)
{
    if (!m_done)
        return;
    const QByteArray body = reply.readAll();
    const std::optional<Trouble> trouble = troubleOf(reply, body);
    m_code = trouble ? trouble->code : 0;
    const bool needsToken = m_code == kUnauthenticated || m_code == kInvalidArgument;
    if ((!trouble || needsToken) && !m_onlyServer)
        m_servers.m_preferred = server;
    if (!trouble || (m_kind == Kind::Probe && (needsToken || m_code == kPermissionDenied)))
        return end(QJsonDocument::fromJson(body).object());
    if (needsToken && logInAgain())
        return;
    m_troubles.append(m_servers.nameOf(server) + u": "_s + trouble->what);
    if (!trouble->remedy.isEmpty())
        m_remedy = trouble->remedy;
    m_isHungUp = m_isHungUp || reply.error() == QNetworkReply::RemoteHostClosedError;
    // The whole of etcd has stopped, and may return from a backup: see Servers::testToken().
    if (reply.error() == QNetworkReply::ConnectionRefusedError
        && ++m_refusedConnections == m_servers.count())
        m_servers.forgetToken();
    const bool isSameEverywhere = m_code == kNotFound
        || (m_kind == Kind::Login && (m_code == kInvalidArgument || m_code == kFailedPrecondition));
    if (isSameEverywhere)
        return endWithFailure();
    if (m_asked < m_askedMax)
        return askNext();
    // Some releases close the connection when they get an invalid token.
    if (m_silent.isEmpty() && !(m_isHungUp && m_askedMax == m_servers.count() && logInAgain()))
        endWithFailure();
}

bool Servers::Question::logInAgain()
{
    if (m_kind != Kind::Request || !m_done || m_servers.m_credentials.user.isEmpty()
        || std::exchange(m_hasLoggedInAgain, true))
        return false;
    if (m_servers.m_token == m_token) // Otherwise another request has logged in since.
        m_servers.forgetToken();
    for (const QNetworkReply *reply : findChildren<QNetworkReply *>())
        reply->disconnect(this);
    m_silent.clear();
    m_slow.stop();
    m_asked = m_refusedConnections = 0;
    begin();
    return true;
}

void Servers::Question::endWithFailure(const QString &why)
{
    if (!why.isEmpty())
        m_troubles.append(why);
    end(fail(m_code == kNotFound ? ErrorCode::Refused : ErrorCode::Unreachable, u"etcd"_s,
        m_troubles.join(u"; "_s), m_remedy));
}

void Servers::Question::end(const Result<QJsonObject> &result)
{
    m_slow.stop();
    m_giveUp.stop();
    deleteLater(); // This also ends the open replies and their connections.
    if (const Ended done = std::exchange(m_done, {}))
        done(result, m_code);
}

} // namespace clustd::etcd
