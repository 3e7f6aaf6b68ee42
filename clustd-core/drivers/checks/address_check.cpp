#include "drivers/checks/address_check.h"

#include "drivers/contract/timer_limits.h"
#include "util/duration_text.h"
#include "util/host_lookup.h"

#include <QNetworkProxy>
#include <QTcpSocket>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kHttpPort = 80;
constexpr qint64 kStatusLineMost = 1024;

QByteArray request(const QUrl &address)
{
    const QByteArray target
        = address.toEncoded(QUrl::RemoveScheme | QUrl::RemoveAuthority | QUrl::RemoveFragment);
    return "GET " + (target.startsWith('/') ? target : '/' + target)
        + " HTTP/1.1\r\nHost: " + address.authority(QUrl::FullyEncoded).toLatin1()
        + "\r\nUser-Agent: clustd\r\nAccept: */*\r\nConnection: close\r\n\r\n";
}

} // namespace

AddressCheck::AddressCheck(QObject *parent)
    : QObject(parent)
    , m_action(this)
    , m_begin(this)
{
    m_begin.setSingleShot(true);
    connect(&m_begin, &QTimer::timeout, this, &AddressCheck::connectNow);
}

AddressCheck::~AddressCheck()
{
    dropSocket();
}

void AddressCheck::start(const QUrl &address, Duration within, Driver::Done done)
{
    dropSocket();
    m_address = address;
    m_httpStatus = 0;
    m_action.begin(std::move(done));
    m_action.limit(within, [this, within] {
        finish(
            Outcome::failed(u"check took longer than %1"_s.arg(durationText(timerSpan(within)))));
    });
    m_begin.start(0);
}

void AddressCheck::cutShort()
{
    m_begin.stop();
    dropSocket();
    m_action.answerLater(Outcome::failed(u"check was interrupted"_s));
}

void AddressCheck::connectNow()
{
    m_socket = new QTcpSocket(this);
    m_socket->setProxy(QNetworkProxy::NoProxy);
    const auto untried = std::make_shared<QList<QHostAddress>>();
    const auto tryNext = [this, untried, socket = m_socket] {
        if (socket == m_socket)
            socket->connectToHost(untried->takeFirst(), quint16(m_address.port(kHttpPort)));
    };
    connect(m_socket, &QTcpSocket::connected, this, [this, untried] {
        untried->clear();
        if (m_address.scheme() == u"tcp")
            finish(Outcome::ok());
        else
            m_socket->write(request(m_address));
    });
    connect(m_socket, &QTcpSocket::readyRead, this, &AddressCheck::onAnswer);
    connect(m_socket, &QTcpSocket::errorOccurred, this,
        [this, untried, tryNext](QAbstractSocket::SocketError error) {
            if (!untried->isEmpty())
                return QTimer::singleShot(0, m_socket, tryNext);
            fail(error == QAbstractSocket::RemoteHostClosedError
                    ? u"closed the connection without an answer"_s
                    : m_socket->errorString());
        });
    lookUpHost(m_address.host(), LastAddresses::WithoutThread, m_socket,
        [this, untried, tryNext, socket = m_socket](const QHostInfo &host) {
            *untried = host.addresses();
            if (!untried->isEmpty())
                tryNext();
            else if (socket == m_socket)
                fail(host.errorString());
        });
}

void AddressCheck::onAnswer()
{
    if (!m_socket->canReadLine() && m_socket->bytesAvailable() < kStatusLineMost)
        return;
    const QByteArray line = m_socket->readLine(kStatusLineMost).trimmed();
    // RFC 9112, 4: HTTP-version SP status-code SP [ reason-phrase ]
    const int status = line.startsWith("HTTP/") ? line.split(' ').value(1).toInt() : 0;
    m_httpStatus = status;
    if (status >= 200 && status < 400)
        finish(Outcome::ok());
    else if (status == 0)
        fail(u"does not speak HTTP"_s);
    else
        fail(u"answered with status %1"_s.arg(status));
}

void AddressCheck::fail(const QString &why)
{
    // A query may hold a key that is nobody's business.
    const QString address = m_address.toString(QUrl::RemoveQuery | QUrl::RemoveFragment);
    finish(Outcome::failed(u"check: %1: %2"_s.arg(address, why)));
}

void AddressCheck::finish(const Outcome &outcome)
{
    m_begin.stop();
    dropSocket();
    m_action.answer({outcome.isOk, outcome.why, outcome.output, m_httpStatus});
}

/// May be called from the socket's own signals.
void AddressCheck::dropSocket()
{
    if (!m_socket)
        return;
    m_socket->disconnect(this);
    std::exchange(m_socket, nullptr)->deleteLater();
}

} // namespace clustd::drivers
