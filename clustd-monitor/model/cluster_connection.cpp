#include "model/cluster_connection.h"

#include "control/link_pages.h"
#include "control/verdict.h"
#include "crypto/client_name.h"
#include "version.h"

#include <QDateTime>
#include <QPointer>

#include <algorithm>
#include <utility>

namespace clustd::monitor {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::ControlClient;
using control::EventEntry;

namespace {

/// The answer grows with the square of the machines.
std::chrono::milliseconds linksInterval(std::size_t machines, bool isWatched)
{
    if (!isWatched)
        return 10s;
    return machines <= 12 ? 1s : machines <= 40 ? 3s : 10s;
}

/// The machine that was named is preferred for so long.
constexpr auto kFirstChance = 400ms;
constexpr auto kAgainAfter = 250ms;
constexpr qint64 kElectingMs = 5000;

QString software()
{
    return QStringLiteral("clustd-monitor " CLUSTD_VERSION);
}

std::vector<crypto::Credentials> alone(const crypto::Credentials &who)
{
    std::vector<crypto::Credentials> one;
    one.push_back(who.clone());
    return one;
}

} // namespace

ClusterConnection::ClusterConnection(Setup setup, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_client(makeClient(allUris(), m_setup.credentials, true))
    , m_scout(alone(m_setup.credentials), software())
{
    connect(&m_scout, &control::MajorityFinder::found, this, &ClusterConnection::moveTo);
    connect(&m_scout, &control::MajorityFinder::answered, this, [this](const QUrl &where) {
        if (m_search.isActive())
            moveTo(where);
    });
    connect(&m_search, &QTimer::timeout, this, [this] {
        m_search.start(kStaleAfter);
        lookElsewhere();
    });
    connect(&m_scout, &control::MajorityFinder::exhausted, this, [this] {
        // The others are probably electing a master right now.
        if (m_state == ConnectionState::Live && m_clearMs < m_heardMs
            && m_heardMs - m_clearMs < kElectingMs)
            m_again.start(kAgainAfter);
    });
    connect(&m_again, &QTimer::timeout, this, &ClusterConnection::lookElsewhere);
    for (QTimer *timer : {&m_ask, &m_stale, &m_again}) {
        timer->setSingleShot(true);
        timer->setTimerType(Qt::PreciseTimer);
    }
    connect(&m_ask, &QTimer::timeout, this, &ClusterConnection::askStatus);
    connect(&m_stale, &QTimer::timeout, this, [this] {
        if (m_state == ConnectionState::Live)
            setState(ConnectionState::Stale,
                tr("%1 does not respond; the data shown is old").arg(server()));
    });
    connect(&m_links, &QTimer::timeout, this, &ClusterConnection::askLinks);
    connect(m_client.get(), &ControlClient::up, this, [this] {
        m_refusals = 0;
        m_givenTrouble.clear();
        askLinks();
    });
    connect(m_client.get(), &ControlClient::down, this, [this](const Error &why) {
        m_stale.stop();
        m_masterClient.reset();
        m_masterUri.clear();
        if (why.code == ErrorCode::Forbidden && m_isWatchingAsAdmin) {
            watchAs({});
            Q_EMIT adminRefused(why.text());
            return;
        }
        // One machine may still have an older secret; when all say no, trying again does not help.
        m_refusals = why.code == ErrorCode::Forbidden ? m_refusals + 1 : 0;
        if (m_refusals > allUris().size()) {
            m_client->close();
            setState(ConnectionState::Refused, why.text());
            return;
        }
        // Behind a tunnel, the addresses that the cluster reports were never reachable.
        const QString trouble = why.text();
        if (std::ranges::any_of(m_setup.uris,
                [&trouble](const QUrl &given) { return trouble.contains(given.authority()); }))
            m_givenTrouble = trouble;
        setState(m_heardMs != 0 ? ConnectionState::Lost : ConnectionState::Connecting,
            m_givenTrouble.isEmpty() ? trouble : m_givenTrouble);
    });
    connect(m_client.get(), &ControlClient::clusterChanged, this, &ClusterConnection::onStatus);
    connect(m_client.get(), &ControlClient::journalGrown, this,
        [this](const std::vector<EventEntry> &entries) {
            m_heardMs = QDateTime::currentMSecsSinceEpoch();
            Q_EMIT eventsArrived(entries);
        });
}

ClusterConnection::~ClusterConnection() = default;

void ClusterConnection::open()
{
    m_client->subscribe(0);
    m_client->open();
    m_search.start(kFirstChance);
}

/// What the person named comes first: from here it may be the only way.
std::vector<QUrl> ClusterConnection::allUris() const
{
    std::vector<QUrl> all = m_setup.uris;
    std::copy_if(m_setup.known.begin(), m_setup.known.end(), std::back_inserter(all),
        [&all](const QUrl &uri) { return std::find(all.begin(), all.end(), uri) == all.end(); });
    return all;
}

void ClusterConnection::watchAs(const std::optional<crypto::Credentials> &admin)
{
    if (std::exchange(m_isWatchingAsAdmin, admin.has_value()) || admin)
        m_client->reopenAs(admin ? admin->clone() : credentials());
}

void ClusterConnection::moveTo(const QUrl &where)
{
    // The client may have found one itself meanwhile, whose first status is on its way.
    if (m_state != ConnectionState::Live && m_state != ConnectionState::Stale && m_client->isUp())
        return;
    m_search.stop();
    m_client->moveTo(where);
    // That one, too, may fall silent before its first word.
    if (m_state != ConnectionState::Live)
        QTimer::singleShot(kStaleAfter, this, [this] {
            if (m_state != ConnectionState::Live && m_state != ConnectionState::Refused
                && !m_search.isActive())
                m_search.start(0ms);
        });
}

void ClusterConnection::awaitStatus()
{
    m_ask.start(kAskAfter);
    m_stale.start(kStaleAfter);
}

void ClusterConnection::askStatus()
{
    m_client->request(u"get_cluster"_s, {}, kUsual, [this](const ControlClient::Answer &answer) {
        if (!answer)
            return;
        if (const Result<ClusterStatus> status = control::statusFromCbor(*answer))
            onStatus(*status);
    });
}

void ClusterConnection::retry()
{
    if (m_state != ConnectionState::Refused)
        return;
    m_refusals = 0;
    setState(ConnectionState::Connecting, {});
    m_client->open();
}

QString ClusterConnection::identityOf(const crypto::Credentials &who)
{
    const auto name = crypto::ClientName::read(who.name);
    return (who.role == crypto::PeerRole::Admin ? u"admin/"_s : u"observer/"_s)
        + QString::fromStdString(name ? name->holder : who.name);
}

bool ClusterConnection::isAdmin() const
{
    return m_setup.credentials.role == crypto::PeerRole::Admin;
}

std::unique_ptr<ControlClient> ClusterConnection::makeClient(
    std::vector<QUrl> uris, const crypto::Credentials &who, bool reconnects) const
{
    ControlClient::Setup setup;
    setup.uris = std::move(uris);
    setup.credentials = alone(who);
    setup.software = software();
    setup.reconnects = reconnects;
    return std::make_unique<ControlClient>(std::move(setup));
}

void ClusterConnection::setState(ConnectionState state, const QString &trouble)
{
    if (state == m_state && trouble == m_trouble)
        return;
    const bool isUnheard = state != ConnectionState::Live && state != ConnectionState::Refused;
    if (!isUnheard)
        m_search.stop();
    else if (!m_search.isActive())
        m_search.start(state == ConnectionState::Stale ? 0ms : kFirstChance);
    m_state = state;
    m_trouble = trouble;
    if (state == ConnectionState::Live) {
        m_links.start(linksInterval(m_machines, m_isWatched));
    } else if (state != ConnectionState::Stale) {
        m_links.stop();
    }
    Q_EMIT stateChanged();
}

void ClusterConnection::onStatus(const ClusterStatus &status)
{
    m_heardMs = QDateTime::currentMSecsSinceEpoch();
    awaitStatus();
    if (m_machines != status.nodes.size()) {
        m_machines = status.nodes.size();
        m_links.start(linksInterval(m_machines, m_isWatched));
    }
    const std::vector<QUrl> uris = control::addressesOf(status);
    if (uris != m_setup.known) {
        m_setup.known = uris;
        m_client->setUris(allUris());
    }
    if (status.leaseMsLeft && status.master)
        Q_EMIT leaseArrived(*status.master, *status.leaseMsLeft, status.leaseMs);
    followMaster(status);
    // The next ones with the next status: each has about a second to answer.
    if (control::MajorityFinder::isClear(status)) {
        m_clearMs = m_heardMs;
        m_scout.stop();
        m_again.stop();
    } else {
        lookElsewhere();
    }
    setState(ConnectionState::Live, {});
    Q_EMIT statusArrived(status);
}

void ClusterConnection::followMaster(const ClusterStatus &status)
{
    const control::NodeRow *master
        = status.master && *status.master != status.self ? status.find(*status.master) : nullptr;
    const QUrl uri = master && master->state != u"unreachable" ? QUrl(master->uri) : QUrl();
    if (uri == m_masterUri)
        return;
    m_masterUri = uri;
    m_masterClient.reset();
    if (!uri.isValid() || uri.port() <= 0)
        return;
    m_masterClient = makeClient({uri}, m_setup.credentials, true);
    connect(m_masterClient.get(), &ControlClient::clusterChanged, this,
        [this](const ClusterStatus &own) {
            if (own.leaseMsLeft && own.master)
                Q_EMIT leaseArrived(*own.master, *own.leaseMsLeft, own.leaseMs);
        });
    m_masterClient->subscribe();
    m_masterClient->open();
}

void ClusterConnection::lookElsewhere()
{
    std::vector<QUrl> others = allUris();
    std::erase(others, uri());
    m_scout.look(std::move(others));
}

void ClusterConnection::askLinks()
{
    if (m_isAsking || !m_client->isUp())
        return;
    m_isAsking = true;
    m_linksSoFar.clear();
    askLinksAfter({});
}

void ClusterConnection::askLinksAfter(const QString &machine)
{
    const QCborMap params = machine.isEmpty() ? QCborMap() : QCborMap{{u"after"_s, machine}};
    m_client->request(u"get_links"_s, params, kUsual, [this](const ControlClient::Answer &answer) {
        std::optional<QString> next;
        if (answer) {
            if (Result<QString> taken = control::takeLinks(*answer, m_linksSoFar))
                next = std::move(*taken);
        }
        if (next && !next->isEmpty())
            return askLinksAfter(*next);
        m_isAsking = false;
        if (next)
            Q_EMIT linksArrived(std::exchange(m_linksSoFar, {}));
    });
}

void ClusterConnection::requestAs(const crypto::Credentials &who, const QString &method,
    const QCborMap &params, std::chrono::milliseconds timeout, Handler handler)
{
    ControlClient *client = makeClient({uri()}, who, false).release();
    client->setParent(this);
    client->request(method, params, timeout,
        [client, handler = std::move(handler)](const ControlClient::Answer &answer) {
            client->close();
            client->deleteLater();
            handler(answer);
        });
    client->open();
}

void ClusterConnection::setWatched(bool isWatched)
{
    if (isWatched == m_isWatched)
        return;
    m_isWatched = isWatched;
    if (m_links.isActive())
        m_links.start(linksInterval(m_machines, m_isWatched));
    if (isWatched)
        askLinks();
}

} // namespace clustd::monitor
