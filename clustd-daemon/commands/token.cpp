#include "arguments.h"
#include "commands/command_table.h"
#include "commands/load_config.h"
#include "crypto/client_name.h"
#include "crypto/cluster_secret.h"
#include "output.h"
#include "util/words.h"

#include <QDateTime>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Roles that hold a token; a machine holds the secret instead.
const QStringList kRoles{u"observer"_s, u"admin"_s};

Result<crypto::PeerRole> roleFrom(const QString &word)
{
    const std::optional<crypto::PeerRole> role = crypto::peerRoleFrom(word.toStdString());
    if (role && kRoles.contains(word))
        return *role;
    if (role == crypto::PeerRole::Node)
        return fail(ErrorCode::Usage, u"token"_s, u"a machine does not need a token"_s,
            u"give it the cluster's secret"_s);
    const QString meant = nearestWord(word, kRoles);
    return fail(ErrorCode::Usage, u"token"_s, quoted(word) + u" is not a role"_s,
        meant.isEmpty() ? u"use observer or admin"_s : u"did you mean %1?"_s.arg(meant));
}

Result<QByteArray> tokenFor(
    const config::Cluster &cluster, crypto::PeerRole role, const crypto::ClientName &name)
{
    const auto keys = crypto::keysOf(cluster.secret, cluster.name.toStdString());
    if (!keys)
        return fail(keys.error());
    const auto credentials = keys->credentialsFor(role, name.text());
    if (!credentials)
        return fail(credentials.error());
    return crypto::makeToken(*credentials);
}

ExitCode executeToken(const Arguments &arguments)
{
    const Result<crypto::PeerRole> role = roleFrom(arguments.positional(0));
    if (!role)
        return report(role.error());
    const QString name = arguments.positional(1);
    if (!isName(name))
        return report({ErrorCode::Usage, u"token"_s, quoted(name) + u" is not a valid name"_s,
            u"use 1 to 64 of A-Z a-z 0-9 . _ -"_s});
    if (*role == crypto::PeerRole::Admin && name == u"cli")
        return report({ErrorCode::Usage, u"token"_s,
                          u"the name 'cli' is reserved for root, who may invite machines"_s,
                          u"choose another name"_s},
            arguments);

    const Result<std::optional<Duration>> span = arguments.durationAboveZero(u"for"_s);
    if (!span)
        return report(span.error());

    const std::optional<config::Config> config = loadConfigFor(arguments);
    if (!config)
        return ExitCode::Config;
    const std::optional<std::string> serial = crypto::freshSerial();
    if (!serial)
        return report({ErrorCode::System, u"token"_s, u"the random generator failed"_s, {}});
    const QString prefix = arguments.positional(0) + u'/';
    if (config->revoked.contains(prefix + name)
        || config->revoked.contains(prefix + name + u"+*"_s))
        return report(
            {ErrorCode::Refused, u"token"_s,
                u"access.revoked lists %1%2, so a new token of that name would not work"_s.arg(
                    prefix, name),
                u"choose another name, such as %1-2"_s.arg(name)},
            arguments);
    crypto::ClientName client{name.toStdString(), *serial, std::nullopt, false};
    QDateTime until;
    if (*span) {
        until = QDateTime::currentDateTimeUtc().addMSecs(**span / std::chrono::milliseconds(1));
        // Whole seconds, and never less than was asked for.
        client.until = until.toSecsSinceEpoch() + 1;
        until = QDateTime::fromSecsSinceEpoch(*client.until, Qt::UTC);
    }
    const Result<QByteArray> token = tokenFor(config->cluster, *role, client);
    if (!token)
        return report(token.error(), arguments);
    const QString id = prefix + QString::fromStdString(client.id());
    if (arguments.isJson()) {
        printJson({{u"schema"_s, 1}, {u"cluster"_s, config->cluster.name},
            {u"role"_s, arguments.positional(0)}, {u"name"_s, name}, {u"id"_s, id},
            {u"until"_s,
                until.isValid() ? QJsonValue(until.toString(Qt::ISODate)) : QJsonValue::Null},
            {u"token"_s, QString::fromLatin1(*token)}});
    } else {
        printOut(QString::fromLatin1(*token) + u'\n');
        printNote(u"%1; to revoke it, set 'access: {revoked: [%2]}' on every machine"_s.arg(
            until.isValid() ? u"the token expires at "_s + until.toString(Qt::ISODate)
                            : u"the token does not expire"_s,
            id));
    }
    return ExitCode::Done;
}

} // namespace

Command tokenCommand()
{
    return {.name = u"token"_s,
        .summary = u"Create an access token for a person or a program"_s,
        .details
        = u"An observer token gives read-only access; an admin token also allows changes. "
          u"The token is derived from the cluster secret. Treat it like a password, and "
          u"store it in a file for --token-file. It is valid until it expires, the secret "
          u"is rotated, or access.revoked lists it. In that list, ROLE/NAME+SERIAL revokes "
          u"one token, and ROLE/NAME+* revokes all tokens of that name. ROLE/NAME does the "
          u"same, except for tokens that clustd 0.9 or earlier created while it was listed. "
          u"A revoked name gets no new token."_s,
        .argumentsSyntax = u"observer|admin NAME"_s,
        .argumentsMin = 2,
        .argumentsMax = 2,
        .options = {{u"for"_s,
            u"Let the token expire after this time, e.g. 90d (default: never)."_s, u"TIME"_s}},
        .isLocal = true,
        .run = executeToken};
}

} // namespace clustd::daemon
