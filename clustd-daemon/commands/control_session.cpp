#include "commands/control_session.h"

#include "commands/own_daemon.h"
#include "config/config_text.h"
#include "control/access.h"
#include "control/majority_finder.h"
#include "control/move_consent.h"
#include "crypto/cluster_secret.h"
#include "output.h"
#include "own_software.h"
#include "runner/control_socket.h"
#include "selected_instance.h"

#include <QCborArray>
#include <QEventLoop>
#include <QFile>
#include <QHostAddress>
#include <QTimer>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using crypto::Credentials;
using crypto::PeerRole;

namespace {

/// Of the admin "cli". The previous secrets come first: a daemon that has not read them as such yet
/// runs with one, and one that has takes them too; only an unknown one would be an alarm.
Result<std::vector<Credentials>> credentialsOf(const config::Cluster &cluster)
{
    std::vector<Credentials> credentials;
    std::vector<QByteArray> secrets = cluster.previousSecrets;
    secrets.push_back(cluster.secret);
    for (const QByteArray &secret : secrets) {
        const auto keys = crypto::keysOf(secret, cluster.name.toStdString());
        if (!keys)
            return fail(keys.error());
        auto own = keys->credentialsFor(PeerRole::Admin, "cli");
        if (!own)
            return fail(own.error());
        credentials.push_back(std::move(*own));
    }
    return credentials;
}

} // namespace

std::optional<Error> whyUserMayNotReadConfig(const Arguments &arguments)
{
    // Whoever may not enter its folder does not even find the usual file.
    const QString file
        = config::findConfigFile(arguments.config()).value_or(u"/etc/clustd/config.yml"_s);
    if (::access(QFile::encodeName(file).constData(), R_OK) == 0 || errno != EACCES)
        return std::nullopt;
    return Error{
        ErrorCode::Forbidden, file, u"this user cannot read the file"_s, u"run this as root"_s};
}

std::optional<Error> whyUserMayNotAsk(const Arguments &arguments)
{
    if (::geteuid() == 0)
        return std::nullopt;
    const Result<QString> found = config::findConfigFile(arguments.config());
    const std::optional<Error> denial = whyUserMayNotReadConfig(arguments);
    const config::Loaded loaded = found ? config::loadConfig(*found) : config::Loaded();
    const bool lacksSecret
        = std::any_of(loaded.findings.faults.begin(), loaded.findings.faults.end(),
            [](const yaml::Finding &fault) { return fault.key == u"cluster.secret_file"; });
    if ((!denial && !lacksSecret) || ControlSocket::find(loaded.asFarAsRead))
        return std::nullopt;
    return Error{ErrorCode::Forbidden, denial ? denial->where : *found,
        denial ? denial->what : u"this user cannot read the file in cluster.secret_file"_s,
        u"run this as root or as a member of the group clustd (whose members can control the "
        u"cluster), or give --connect and --token-file"_s};
}

QUrl ownUri(const config::Server &server)
{
    QHostAddress address(server.bindAddress);
    if (address == QHostAddress::AnyIPv4 || address == QHostAddress::AnyIPv6)
        address = QHostAddress(QHostAddress::LocalHost); // "::" listens to IPv4 too.
    QUrl uri;
    uri.setScheme(u"ws"_s);
    uri.setHost(address.toString());
    uri.setPort(server.bindPort);
    return uri;
}

std::unique_ptr<ControlSession> ControlSession::to(const QUrl &uri, std::vector<Credentials> who)
{
    control::ControlClient::Setup setup;
    setup.software = ownSoftware();
    setup.uris.push_back(uri);
    setup.credentials = std::move(who);
    std::unique_ptr<ControlSession> session(new ControlSession);
    session->m_where = uri.toString();
    session->m_client = std::make_unique<control::ControlClient>(std::move(setup));
    return session;
}

Result<std::unique_ptr<ControlSession>> ControlSession::toOwn(const config::Config &config)
{
    const std::optional<ControlSocket::Running> running = ControlSocket::find(config);
    return running ? to(running->uri, {}) : makeFor(config, ownUri(config.server));
}

Result<control::ClusterStatus> ControlSession::status(std::chrono::milliseconds timeout)
{
    const Answer answer = request(u"get_cluster"_s, {}, timeout);
    if (!answer)
        return fail(control::toError(answer.error(), where()));
    return control::statusFromCbor(*answer);
}

Result<std::unique_ptr<ControlSession>> ControlSession::makeFor(
    const config::Config &config, const QUrl &uri)
{
    Result<std::vector<Credentials>> own = credentialsOf(config.cluster);
    if (!own)
        return fail(own.error());
    return to(uri, std::move(*own));
}

std::unique_ptr<ControlSession> ControlSession::makeWith(Credentials token, const QUrl &uri)
{
    std::vector<Credentials> who;
    who.push_back(std::move(token));
    return to(uri, std::move(who));
}

std::expected<std::unique_ptr<ControlSession>, ExitCode> ControlSession::make(
    const Arguments &arguments, Reach reach)
{
    control::ControlClient::Setup setup;
    setup.software = ownSoftware();
    setup.reconnects = reach == Reach::AnyMachine;
    std::unique_ptr<ControlSession> session(new ControlSession);
    const bool hasUri = !arguments.connectUri().isEmpty();
    const bool hasToken = !arguments.tokenFile().isEmpty();
    if (hasUri) {
        const Result<QUrl> uri = control::readUri(arguments.connectUri());
        if (!uri)
            return std::unexpected(
                report({uri.error().code, u"--connect"_s, uri.error().what, uri.error().remedy}));
        setup.uris.push_back(*uri);
    }
    if (hasToken) {
        Result<Credentials> token = control::readTokenFile(arguments.tokenFile());
        if (!token)
            return std::unexpected(report(token.error(), arguments));
        session->m_token = token->clone();
        setup.credentials.push_back(std::move(*token));
    }
    if (!hasUri || !hasToken) {
        if (const std::optional<Error> refusal
            = hasToken ? std::nullopt : whyUserMayNotAsk(arguments))
            return std::unexpected(report(*refusal, arguments));
        if (hasUri && arguments.config().isEmpty()) {
            if (const Result<QString> file = config::findConfigFile({});
                !file && file.error().where.isEmpty())
                return std::unexpected(report(
                    {ErrorCode::Config, u"--connect"_s,
                        u"needs a token, because this machine has no configuration"_s,
                        u"create one with 'clustd token' on a member of the cluster, and pass it "
                        u"with --token-file FILE"_s},
                    arguments));
        }
        const std::optional<OwnDaemon> own = findOwnDaemon(arguments);
        if (!own)
            return std::unexpected(ExitCode::Config);
        const config::Cluster &cluster = own->config.cluster;
        for (const config::Machine &machine : cluster.machines)
            session->m_others.push_back(machine.uri);
        const bool hasSecret = !cluster.secret.isEmpty();
        if (hasSecret)
            session->m_cluster = cluster;
        const bool goesElsewhere = reach == Reach::AnyMachine && (hasSecret || hasToken);
        if (!hasUri) {
            session->m_trouble = own->trouble;
            const bool usesSocket = own->socket && !hasToken;
            setup.uris.push_back(usesSocket ? *own->socket : ownUri(own->config.server));
            if (goesElsewhere)
                setup.uris.insert(
                    setup.uris.end(), session->m_others.begin(), session->m_others.end());
        }
        if (!hasToken && setup.uris.back().scheme() != u"unix") {
            if (!hasSecret)
                return std::unexpected(report({ErrorCode::Forbidden, own->config.file,
                    u"this user cannot read the secret"_s, u"give a token with --token-file"_s}));
            Result<std::vector<Credentials>> credentials = credentialsOf(cluster);
            if (!credentials)
                return std::unexpected(report(credentials.error(), arguments));
            setup.credentials = std::move(*credentials);
        }
    }
    session->m_where = setup.uris.front().toString();
    session->m_client = std::make_unique<control::ControlClient>(std::move(setup));
    return session;
}

std::vector<Credentials> ControlSession::credentialsElsewhere() const
{
    std::vector<Credentials> credentials;
    if (m_token)
        credentials.push_back(m_token->clone());
    else if (m_cluster) {
        if (Result<std::vector<Credentials>> own = credentialsOf(*m_cluster))
            credentials = std::move(*own);
    }
    return credentials;
}

std::optional<ControlSession::View> ControlSession::viewFromElsewhere(
    const control::ClusterStatus *own) const
{
    if (own && control::MajorityFinder::isClear(*own))
        return std::nullopt;
    std::vector<QUrl> others = m_others;
    if (own) {
        const control::NodeRow *self = own->find(own->self);
        for (const QUrl &uri : control::addressesOf(*own)) {
            if (std::find(others.begin(), others.end(), uri) == others.end()
                && (!self || uri != QUrl(self->uri)))
                others.push_back(uri);
        }
    }
    std::vector<Credentials> who = credentialsElsewhere();
    if (others.empty() || who.empty())
        return std::nullopt;
    QEventLoop loop;
    std::optional<View> view;
    control::MajorityFinder scout(std::move(who), ownSoftware());
    QObject::connect(&scout, &control::MajorityFinder::found, &loop,
        [&](const QUrl &where, const control::ClusterStatus &status) {
            view = {where, status};
            loop.quit();
        });
    QObject::connect(&scout, &control::MajorityFinder::exhausted, &loop, &QEventLoop::quit);
    // Where there is an answer already, dead machines must not keep it from who waits for it.
    QTimer::singleShot(
        own ? kElsewhere / 4 : kElsewhere, Qt::PreciseTimer, &loop, &QEventLoop::quit);
    scout.look(std::move(others));
    loop.exec();
    return view;
}

std::unique_ptr<ControlSession> ControlSession::elsewhere(const QUrl &uri) const
{
    return to(uri, credentialsElsewhere());
}

ControlSession::Answer ControlSession::request(
    const QString &method, const QCborMap &params, std::chrono::milliseconds timeout)
{
    QEventLoop loop;
    std::optional<Answer> answer;
    const auto connection = QObject::connect(m_client.get(), &control::ControlClient::down, &loop,
        [this](const Error &why) { m_lost = why; });
    m_client->request(method, params, timeout, [&](const Answer &given) {
        answer = given;
        loop.quit();
    });
    if (!m_isOpen) {
        m_isOpen = true;
        m_client->open();
    }
    if (!answer)
        loop.exec();
    QObject::disconnect(connection);
    if (!*answer && m_lost && answer->error().code == QLatin1StringView(control::kUnreachable)) {
        // The loss knows better than the request why there is no answer.
        const QString code
            = m_lost->code == ErrorCode::Forbidden ? u"forbidden"_s : answer->error().code;
        const QString text = !m_trouble.isEmpty() ? m_trouble
            : m_lost->remedy.isEmpty()            ? m_lost->what
                                                  : m_lost->what + u"; "_s + m_lost->remedy;
        return std::unexpected(wire::ResponseError{code, text, {}});
    }
    return *answer;
}

ExitCode reportRefusal(
    const Arguments &arguments, const wire::ResponseError &error, const QString &where)
{
    if (arguments.isJson()) {
        QJsonObject object{{u"schema"_s, control::kSchema}, {u"ok"_s, false},
            {u"code"_s, error.code}, {u"error"_s, forSelectedInstance(error.message)}};
        if (control::needsConsent(error))
            object.insert(control::kNeedsConsentKey, true);
        printJson(object);
    }
    return report(control::toError(error, where));
}

std::expected<QCborMap, ExitCode> askOnce(const Arguments &arguments, const QString &method,
    const QCborMap &params, std::chrono::milliseconds timeout)
{
    const auto session = ControlSession::make(arguments);
    if (!session)
        return std::unexpected(session.error());
    const ControlSession::Answer answer = (*session)->request(method, params, timeout);
    if (!answer)
        return std::unexpected(reportRefusal(arguments, answer.error(), (*session)->where()));
    return *answer;
}

void noteUnconfirmed(const QCborMap &data)
{
    QStringList machines;
    for (const QCborValue id : data[u"unconfirmed"_s].toArray())
        machines.append(id.toString());
    if (!machines.isEmpty())
        printNote(u"not confirmed yet by %1, where the change may not be in effect"_s.arg(
            machines.join(u", "_s)));
}

QJsonObject doneJson(const QCborMap &data)
{
    QJsonObject object = data.toJsonObject();
    object.insert(u"schema"_s, control::kSchema);
    object.insert(u"ok"_s, true);
    return object;
}

void processEventsFor(std::chrono::milliseconds span)
{
    QEventLoop loop;
    QTimer::singleShot(span, &loop, &QEventLoop::quit);
    loop.exec();
}

} // namespace clustd::daemon
