#include "provisioning/join_request.h"

#include "config/host.h"
#include "crypto/cluster_secret.h"
#include "provisioning/new_config_file.h"
#include "util/trusted_file.h"

#include <QCborArray>
#include <QFileInfo>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

Result<JoinRequest> JoinRequest::read(
    const QString &address, const QString &text, const QString &file, SendFunction sender)
{
    const Result<Member> inviterMember = readMember(address);
    if (!inviterMember)
        return fail(inviterMember.error().code, u"join"_s, inviterMember.error().what,
            inviterMember.error().remedy);
    const QList<QByteArray> parts = text.trimmed().toLatin1().split(',');
    JoinRequest request;
    request.m_sendRequest = std::move(sender);
    request.m_inviterUri = inviterMember->uri;
    request.m_joinToken = parts.first();
    request.m_joinKey = runner::JoinKey::fromText(parts.value(1));
    const auto token = crypto::parseToken(request.m_joinToken);
    if (!token || token->role != crypto::PeerRole::Joiner || !request.m_joinKey)
        return fail(ErrorCode::Usage, u"join"_s,
            token && token->role != crypto::PeerRole::Joiner
                ? u"this token is for the role '%1', not for joining"_s.arg(
                    QString::fromLatin1(crypto::toText(token->role)))
                : u"this is not a complete token"_s,
            u"copy the whole join command that 'clustd init' or 'clustd invite' has printed"_s);
    request.m_progressFilePath = NewConfigFile::joinNoteOf(file);
    request.m_joinTokenName = QByteArray::fromStdString(token->name);
    const QList<QByteArray> recorded = readTrustedFile(request.m_progressFilePath, 1024)
                                           .value_or(QByteArray())
                                           .trimmed()
                                           .split(' ');
    const bool isRetry = recorded.size() > 1 && recorded.first() == request.m_joinTokenName;
    request.m_nonce = isRetry ? recorded[1] : runner::JoinKey::generate().text();
    request.m_hasWrittenConfig = isRetry && recorded.size() > 2 && QFileInfo::exists(file);
    return request;
}

bool JoinRequest::isFor(const config::Config &config) const
{
    // The join command belongs to this cluster if it contains the cluster's join key, or if its
    // token derives from the cluster secret. One match is enough, because the key or the secret may
    // have been rotated since the command was issued.
    if (m_joinKey == runner::JoinKey::readFrom(config.stateDir))
        return true;
    const auto token = crypto::parseToken(m_joinToken);
    std::vector<QByteArray> secrets = config.cluster.previousSecrets;
    secrets.push_back(config.cluster.secret);
    return std::ranges::any_of(secrets, [&](const QByteArray &secret) {
        const auto keys = crypto::keysOf(secret, config.cluster.name.toStdString());
        if (!keys)
            return false;
        const auto derived = keys->credentialsFor(token->role, token->name);
        return derived && derived->clusterPublic == token->clusterPublic;
    });
}

Result<void> JoinRequest::writeProgressFile(bool isDone) const
{
    return replaceTrustedFile(
        m_progressFilePath, m_joinTokenName + ' ' + m_nonce + (isDone ? " done\n" : "\n"));
}

std::expected<JoinRequest::Answer, wire::ResponseError> JoinRequest::ask(
    const QString &name, const QList<quint16> &ports, std::optional<bool> isWitness) const
{
    const config::Host host = config::Host::ofThisMachine();
    QCborMap params{{u"id"_s, host.id}, {u"host"_s, host.name},
        {u"addresses"_s, QCborArray::fromStringList(host.addresses)}};
    if (const Result<void> recorded = writeProgressFile(false); !recorded)
        return std::unexpected(wire::ResponseError{u"failed"_s, recorded.error().text(), {}});
    QCborArray numbers;
    for (const quint16 port : ports)
        numbers += QString::number(port);
    params[u"name"_s] = name;
    params[u"nonce"_s] = QString::fromLatin1(m_nonce);
    params[u"ports"_s] = numbers;
    if (isWitness)
        params[u"witness"_s] = *isWitness;
    const DaemonAccess::Answer data
        = m_sendRequest(*crypto::parseToken(m_joinToken), m_inviterUri, params);
    if (!data)
        return std::unexpected(data.error());
    Answer answer;
    answer.yaml = data->value(u"config"_s).toString().toUtf8();
    answer.isOpen = data->value(u"open"_s).toBool();
    answer.hasMaster = data->value(u"has_master"_s).toBool();
    answer.clusterNumber = quint64(data->value(u"cluster"_s).toInteger());
    answer.seenAddress = QHostAddress(data->value(u"seen_address"_s).toString());
    bool isIpv4 = false; // A dual-stack listener sees IPv4 addresses in their IPv6 form.
    if (const quint32 ipv4 = answer.seenAddress.toIPv4Address(&isIpv4); isIpv4)
        answer.seenAddress.setAddress(ipv4);
    for (const QCborValue port : data->value(u"closed"_s).toArray())
        answer.closed += quint16(port.toInteger());
    const QStringList lines = toStringListFromCbor(data->value(u"admissions"_s));
    // Verify the configuration against its signature in the field "seal", because root will run the
    // commands in it. The inviting machine's daemon, which relayed the configuration, faces the
    // network and could have been compromised.
    if (m_joinKey->signJoinConfig(answer.yaml, lines)
        != data->value(u"seal"_s).toString().toLatin1())
        return std::unexpected(wire::ResponseError{u"refused"_s,
            u"the received configuration could not be verified with this token; copy the whole "
            u"join command again. If it was complete, check that the file there is in UTF-8, or "
            u"copy the file yourself"_s,
            {}});
    if (!lines.contains(runner::formatNonceForJoinReply(QString::fromLatin1(m_nonce))))
        return std::unexpected(wire::ResponseError{
            u"refused"_s, u"the reply does not match this request; use a new join command"_s, {}});
    answer.notes = JoinNotes::fromJoinReplyLines(lines);
    answer.admissions = runner::Admissions(*m_joinKey, lines);
    QStringList pending;
    for (const QString &line : lines) {
        if (line.startsWith(runner::kPendingAdmissionPrefix))
            pending += line.sliced(runner::kPendingAdmissionPrefix.size());
    }
    answer.pending = runner::Admissions(*m_joinKey, pending);
    return answer;
}

} // namespace clustd::provisioning
