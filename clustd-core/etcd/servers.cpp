#include "etcd/servers.h"

#include "etcd/gateway.h"
#include "etcd/question.h"
#include "etcd/server_address.h"
#include "etcd/trouble.h"

#include <QJsonDocument>
#include <QNetworkReply>
#include <QNetworkRequest>
#include <QRandomGenerator>

#include <algorithm>
#include <utility>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::etcd {
namespace {

constexpr int kRefusalsCounted = 3; ///< Then the time between two logins doubles no more
/// `etcdctl endpoint health` reads this key too. etcd confirms its quorum before it checks access.
constexpr const char *kProbedKey = "health";

auto withoutCode(Servers::Done done)
{
    return [done = std::move(done)](const Result<QJsonObject> &answer, int) { done(answer); };
}

} // namespace

Servers::Servers(Credentials credentials, Patience patience, QObject *parent)
    : QObject(parent)
    , m_credentials(std::move(credentials))
    , m_patience(patience)
    , m_manager(std::make_unique<QNetworkAccessManager>())
{
    m_loginDelay.setSingleShot(true);
    connect(&m_loginDelay, &QTimer::timeout, this, &Servers::beginLogin);
    for (const QUrl &endpoint : std::as_const(m_credentials.endpoints))
        m_addresses += new ServerAddress(endpoint.host(), this);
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
    const auto ended = [this, done = std::move(done)](const Result<QJsonObject> &answer, int code) {
        if (code == kDeadlineExceeded)
            testToken();
        done(answer);
    };
    (new Question(*this, Question::Kind::Request, path, body, urgency, ended))->begin();
}

void Servers::probe(qsizetype server, Done done)
{
    (new Question(*this, Question::Kind::Probe, u"/v3/kv/range"_s, rangeOf(kProbedKey),
         Urgency::Now, withoutCode(std::move(done))))
        ->beginAt(server);
}

void Servers::probe(const QUrl &server, Done done)
{
    if (const qsizetype index = endpoints().indexOf(server); index >= 0)
        return probe(index, std::move(done));
    auto *other = new Servers({{server}, m_credentials.tls, {}, {}}, m_patience, this);
    other->probe(0, [other, done = std::move(done)](const Result<QJsonObject> &answer) {
        other->deleteLater();
        done(answer);
    });
}

void Servers::findWorkingServer(Done done)
{
    (new Question(*this, Question::Kind::Probe, u"/v3/kv/range"_s, rangeOf(kProbedKey),
         Urgency::Now, withoutCode(std::move(done))))
        ->begin();
}

/// etcd's default tokens contain a Raft index. After a restore, etcd waits for that index instead
/// of refusing the token. A timeout alone does not justify a login, which would add to an overload.
void Servers::testToken()
{
    if (m_token.isEmpty() || std::exchange(m_isTestingToken, true))
        return;
    const auto ended = [this, token = m_token](const Result<QJsonObject> &, int code) {
        m_isTestingToken = false;
        if (code != kDeadlineExceeded || token != m_token)
            return;
        forgetToken();
        for (QObject *child : QObjectList(children())) {
            if (auto *question = dynamic_cast<Question *>(child))
                question->logInAgain();
        }
    };
    const QDeadlineTimer prompt(m_patience.giveUpAfter / 2);
    findWorkingServer([this, ended, prompt](const Result<QJsonObject> &withoutToken) {
        m_isTestingToken = withoutToken && !prompt.hasExpired();
        if (m_isTestingToken)
            (new Question(*this, Question::Kind::Request, u"/v3/kv/range"_s, rangeOf(kProbedKey),
                 Urgency::Now, ended))
                ->beginAt(m_preferred);
    });
}

QNetworkRequest Servers::requestTo(qsizetype server, const QString &path, qsizetype address) const
{
    QUrl url = m_credentials.endpoints[server];
    url.setPath(path);
    QNetworkRequest request = m_addresses[server]->direct(QNetworkRequest(url), address);
    // With HTTP/2 all would share one connection, and wait together when it hangs.
    request.setAttribute(QNetworkRequest::Http2AllowedAttribute, false);
    request.setAttribute(
        QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::ManualRedirectPolicy);
    if (url.scheme() == u"https")
        request.setSslConfiguration(m_credentials.tls);
    return request;
}

QNetworkReply *Servers::stream(QNetworkAccessManager &manager, qsizetype server,
    const QString &path, const QJsonObject &body, const QByteArray &token, qsizetype address) const
{
    QNetworkRequest request = requestTo(server, path, address);
    request.setHeader(QNetworkRequest::ContentTypeHeader, u"application/json"_s);
    if (!token.isEmpty())
        request.setRawHeader("Authorization", token);
    return m_addresses[server]->watch(
        manager.post(request, QJsonDocument(body).toJson(QJsonDocument::Compact)), address);
}

QNetworkReply *Servers::read(qsizetype server, const QString &path)
{
    QNetworkRequest request = requestTo(server, path, 0);
    request.setTransferTimeout(int(std::max<Duration>(m_patience.giveUpAfter, 1s) / 1ms));
    return m_manager->get(request);
}

void Servers::forgetToken()
{
    m_token.clear();
    m_needsNoLogin = false;
}

void Servers::logIn(LoggedIn then, Urgency urgency)
{
    if (m_credentials.user.isEmpty() || !m_token.isEmpty() || m_needsNoLogin) {
        then({});
        return;
    }
    m_waiting.push_back(std::move(then));
    m_isLoginUrgent = m_isLoginUrgent || urgency == Urgency::Lease;
    if (m_isLoginUrgent && m_login)
        m_login->hurry();
    const bool canWait = urgency == Urgency::CanWait || urgency == Urgency::OneServer;
    if (!canWait && m_loginDelay.isActive())
        m_loginDelay.start(0);
    if (m_waiting.size() > 1)
        return;
    if (!m_refusedUntil.hasExpired() && (m_wasPasswordRefused || !m_isLoginUrgent)) {
        QMetaObject::invokeMethod(
            this, [this] { endLogin(fail(m_refusal)); }, Qt::QueuedConnection);
        return;
    }
    // A change of etcd's users voids the JWT of every machine, and each login costs etcd about a
    // tenth of a second. The masters must get theirs before their leases end.
    const int delayMs = int(m_patience.giveUpAfter / 1ms);
    if (canWait && m_hasHadToken)
        m_loginDelay.start(delayMs + QRandomGenerator::global()->bounded(delayMs + 1));
    else
        beginLogin();
}

void Servers::beginLogin()
{
    // A login waits long for one server, so a cheap request chooses that server.
    findWorkingServer([this](const Result<QJsonObject> &answer) {
        if (answer)
            tryLogin(present());
        else
            endLogin(fail(answer.error()));
    });
}

void Servers::tryLogin(const Login &login)
{
    const auto done
        = [this, login, renewals = m_renewals](const Result<QJsonObject> &answer, int code) {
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
              Error error = answer
                  ? Error{ErrorCode::Unreachable, {}, u"etcd returned no auth token"_s, {}}
                  : answer.error();
              error.what = u"login as "_s + login.user + u": "_s + error.what;
              backOff(error, isRefused);
              endLogin(fail(error));
          };
    const QJsonObject body{{u"name"_s, login.user}, {u"password"_s, login.password}};
    m_login = new Question(
        *this, Question::Kind::Login, u"/v3/auth/authenticate"_s, body, Urgency::Now, done);
    if (m_isLoginUrgent)
        m_login->hurry();
    m_login->begin();
}

void Servers::backOff(const Error &error, bool isRefused)
{
    m_refusal = error;
    m_wasPasswordRefused = isRefused;
    const qint64 pauseMs = m_patience.retryAfter * (1 << m_refusals) / 1ms;
    m_refusedUntil.setRemainingTime(
        pauseMs / 2 + QRandomGenerator::global()->bounded(pauseMs / 2 + 1));
    m_refusals = std::min(m_refusals + 1, kRefusalsCounted);
}

void Servers::endLogin(const Result<void> &result)
{
    m_isLoginUrgent = false;
    m_hasHadToken = !m_token.isEmpty();
    for (const LoggedIn &waiting : std::exchange(m_waiting, {}))
        waiting(result);
}

} // namespace clustd::etcd
