#include "drivers/chain/readiness.h"

#include "drivers/checks/mount_probe.h"
#include "drivers/contract/timer_limits.h"
#include "util/duration_text.h"
#include "util/host_lookup.h"
#include "util/mount_table.h"
#include "util/words.h"

#include <QDir>
#include <QFile>
#include <QHostAddress>
#include <QNetworkProxy>
#include <QTcpSocket>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kLookInterval = 100ms;
/// A mount that has not answered after this time is only slow, so the driver starts.
constexpr Duration kSlowMountDelayMax = 1s;

} // namespace

QString toText(const Needed &needed)
{
    switch (needed.kind) {
    case Needed::Kind::Tcp:
        return u"a server at %1 port %2"_s.arg(needed.what).arg(needed.port);
    case Needed::Kind::File:
        return u"the file %1"_s.arg(needed.what);
    case Needed::Kind::Mount:
        return u"a mount at %1"_s.arg(needed.what);
    }
    return {};
}

Readiness::Readiness(QObject *parent)
    : QObject(parent)
    , m_action(this)
    , m_look(this)
    , m_mountProbe(this)
    , m_mountAnswer(this)
{
    m_look.setSingleShot(true);
    connect(&m_look, &QTimer::timeout, this, &Readiness::look);
}

Readiness::~Readiness() = default;

void Readiness::await(const std::vector<Needed> &needed, Duration within, Driver::Done done)
{
    m_needed = needed;
    m_action.begin(std::move(done));
    m_why.clear();
    m_timeout = within;
    giveUpAfter(within);
    m_look.start(0);
}

void Readiness::giveUpAfter(Duration within)
{
    m_action.limit(within, [this, within] {
        finish(Outcome::failed(u"waited %1 for %2%3"_s.arg(durationText(timerSpan(within)),
            toText(m_needed.front()), m_why.isEmpty() ? QString() : u": "_s + m_why)));
    });
}

void Readiness::cutShort()
{
    if (!isWaiting())
        return;
    m_why = u"was interrupted"_s;
    m_look.stop();
    m_mountAnswer.forget();
    giveUpAfter(Duration::zero()); // From the event loop, as every answer.
}

void Readiness::look()
{
    if (m_needed.empty()) {
        finish(Outcome::ok());
        return;
    }
    const Needed &first = m_needed.front();
    if (first.kind == Needed::Kind::Tcp) {
        m_socket = new QTcpSocket(this);
        m_socket->setProxy(QNetworkProxy::NoProxy);
        connect(m_socket, &QTcpSocket::stateChanged, this, &Readiness::onSocket);
        lookUpHost(first.what, LastAddresses::WithoutThread, m_socket,
            [this, socket = m_socket, port = first.port](const QHostInfo &host) {
                if (socket != m_socket)
                    return;
                if (const QList<QHostAddress> found = host.addresses(); !found.isEmpty())
                    return socket->connectToHost(found[m_attemptCount++ % found.size()], port);
                m_why = host.errorString();
                std::exchange(m_socket, nullptr)->deleteLater();
                m_look.start(kLookInterval);
            });
        return;
    }
    if (first.kind == Needed::Kind::Mount && isMountPoint(QFile::encodeName(first.what)))
        checkMount(first.what);
    else if (first.kind == Needed::Kind::File)
        checkFile(first.what);
    else
        m_look.start(kLookInterval);
}

void Readiness::checkMount(const QString &path)
{
    m_mountAnswer.forget();
    probeMount(m_mountProbe, {}, path, std::min(m_timeout / 2, kSlowMountDelayMax),
        m_mountAnswer.whileOn([this, path](const MountState &state) {
            m_why = state.error;
            // If the mount was removed meanwhile, the bare directory has answered the probe.
            if (m_why.isEmpty() && isMountPoint(QFile::encodeName(path)))
                next();
            else
                m_look.start(kLookInterval);
        }));
}

void Readiness::checkFile(const QString &path)
{
    m_mountAnswer.forget();
    probeFile(m_mountProbe, path, m_timeout, m_mountAnswer.whileOn([this](const Outcome &outcome) {
        if (outcome.isOk)
            next();
        else
            m_look.start(kLookInterval);
    }));
}

void Readiness::onSocket()
{
    const QAbstractSocket::SocketState state = m_socket->state();
    const bool isThere = state == QAbstractSocket::ConnectedState;
    if (!isThere && state != QAbstractSocket::UnconnectedState)
        return;
    m_why = isThere ? QString() : m_socket->errorString();
    m_socket->disconnect(this);
    std::exchange(m_socket, nullptr)->deleteLater();
    if (isThere)
        next();
    else
        m_look.start(kLookInterval);
}

void Readiness::next()
{
    m_needed.erase(m_needed.begin());
    m_look.start(0);
}

void Readiness::finish(const Outcome &outcome)
{
    m_look.stop();
    m_mountAnswer.forget();
    m_mountProbe.cutShort();
    if (m_socket) {
        m_socket->disconnect(this);
        std::exchange(m_socket, nullptr)->deleteLater();
    }
    m_action.answer(outcome);
}

std::vector<Needed> readNeeded(const yaml::Section &driver, yaml::Reading &reading)
{
    const QString key = u"wait_for"_s;
    const QStringList kinds{u"tcp"_s, u"file"_s, u"mount"_s};
    std::vector<Needed> result;
    const yaml::Section wanted = yaml::subsection(driver, key, kinds, reading);
    if (const auto text = wanted.text(u"tcp"_s)) {
        const qsizetype colon = text->lastIndexOf(u':');
        QString host = text->left(std::max<qsizetype>(colon, 0));
        const bool isBare = host.contains(u':') && !host.startsWith(u'[');
        if (host.startsWith(u'[') && host.endsWith(u']'))
            host = host.sliced(1, host.size() - 2);
        const std::uint16_t port = colon < 0 ? 0 : QStringView(*text).sliced(colon + 1).toUShort();
        if (host.isEmpty() || port == 0 || (isBare && QHostAddress(host).isNull()))
            wanted.fault(u"tcp"_s, quoted(*text) + u" is not host:port"_s,
                isBare ? u"write an IPv6 address in brackets: '[::1]:5432'"_s
                       : u"write it as '127.0.0.1:5432'"_s);
        else
            result.push_back({Needed::Kind::Tcp, host, port});
    }
    if (const auto path = wanted.neededPath(u"file"_s, u"give a value, or remove the key"_s))
        result.push_back({Needed::Kind::File, *path, 0});
    if (const auto path = wanted.neededPath(u"mount"_s, u"give a value, or remove the key"_s))
        result.push_back({Needed::Kind::Mount, *path, 0});
    return result;
}

} // namespace clustd::drivers
