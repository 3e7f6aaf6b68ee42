// A link until both sides have proven who they are; what follows is in link.cpp.

#include "link/address.h"
#include "link/connection_race.h"
#include "link/link.h"
#include "util/log_categories.h"

#include <QTcpSocket>
#include <QWebSocket>

#include <utility>

namespace clustd::link {

using crypto::CloseReason;
using namespace Qt::Literals::StringLiterals;

void Link::start()
{
    if (m_side == wire::Side::Client)
        return connectToHost();
    armDeadline(m_timeLeft);
    auto random = crypto::HandshakeRandom::draw();
    if (!random)
        return fail(CloseReason::Unsealed, u"the random generator failed"_s);
    m_serverHandshake.emplace(
        crypto::ServerHandshake::Self{m_server->id, m_server->incarnation, m_server->levels},
        *m_server->keys, std::move(*random));
    m_stage = Stage::Handshake;
    write(m_serverHandshake->ticket());
}

void Link::connectToHost()
{
    m_race = new ConnectionRace(m_client->uri, m_clock, this);
    connect(m_race, &ConnectionRace::won, this, &Link::onConnected);
    connect(m_race, &ConnectionRace::lost, this, [this](const Disconnection &ending) {
        m_ending = ending;
        end();
    });
    m_race->setSourcePolicy(m_client->source);
    m_race->start(m_client->failed);
}

bool Link::isUnanswered() const
{
    return m_race != nullptr && !m_race->isAccepted();
}

void Link::endRace()
{
    if (m_race == nullptr)
        return;
    m_otherAddresses = {m_race->addressesOf(ConnectionRace::Whose::AllOthers),
        m_race->addressesOf(ConnectionRace::Whose::Failed)};
    m_race->disconnect(this);
    std::exchange(m_race, nullptr)->deleteLater();
}

void Link::onConnected(QWebSocket *socket)
{
    adoptSocket(socket);
    armDeadline(kHandshakeTime);
    m_peerAddress = plainAddress(m_socket->peerAddress());
    if (QHostAddress(m_client->uri.host()).isNull()) {
        m_address += u" (%1)"_s.arg(m_peerAddress.toString());
        if (const QString failures = m_race->failures(); !failures.isEmpty())
            qCInfo(lcLink, "%s: %s -> another address answered", qUtf8Printable(m_address),
                qUtf8Printable(failures));
    }
    endRace();
    if (auto *tcp = m_socket->findChild<QTcpSocket *>())
        watchBytes(tcp);
    if (m_socket->subprotocol() != QLatin1StringView(kSubprotocol))
        return fail(CloseReason::Version, u"the peer does not support the protocol clustd.2"_s);
    auto random = crypto::HandshakeRandom::draw();
    if (!random)
        return fail(CloseReason::Unsealed, u"the random generator failed"_s);
    m_clientHandshake.emplace(m_client->self, m_client->credentials.clone(), std::move(*random));
    m_stage = Stage::Handshake;
}

void Link::readTicket(const QByteArray &ticket)
{
    const auto hello = m_clientHandshake->hello(ticket);
    if (!hello)
        return fail(hello.error());
    m_isHelloSent = true;
    write(*hello);
}

void Link::readHello(const QByteArray &hello)
{
    auto identity = m_serverHandshake->readHello(hello);
    if (!identity)
        return fail(identity.error());
    m_peer = std::move(*identity);
    judge();
}

void Link::readWelcome(const QByteArray &welcome)
{
    auto session = m_clientHandshake->finish(welcome);
    if (!session)
        return fail(session.error());
    m_peer = session->peer;
    if (m_client->self.role == crypto::PeerRole::Node && m_peer->name == m_client->self.name)
        return fail(CloseReason::Self);
    m_channel.emplace(m_side, std::move(*session));
    judge();
}

void Link::judge()
{
    m_stage = Stage::Judging;
    armDeadline(kHandshakeTime);
    Q_EMIT authenticated();
    if (m_stage != Stage::Judging)
        return;
    if (m_gatekeeper != nullptr)
        m_gatekeeper->judge(*this);
    else
        admit(m_client->liveness);
}

void Link::admit(const Liveness &liveness, std::shared_ptr<RateLimit> allowance)
{
    if (m_stage != Stage::Judging)
        return; // It ended while the gatekeeper was thinking.
    m_allowance = std::move(allowance);
    m_liveness = liveness;
    if (m_side == wire::Side::Server) {
        auto welcome = m_serverHandshake->welcome();
        if (!welcome)
            return fail(welcome.error());
        write(welcome->bytes);
        if (m_stage != Stage::Judging)
            return;
        m_channel.emplace(m_side, std::move(welcome->session));
    }
    m_stage = Stage::Frame0;
    if (!writeSealed(m_side == wire::Side::Server ? m_server->ready : m_client->ready))
        return;
    becomeUpIfReady();
}

} // namespace clustd::link
