#include "drivers/vip/vip_driver.h"

#include "control/port_status.h"
#include "drivers/contract/timer_limits.h"
#include "util/clock.h"
#include "util/log_categories.h"

#include <algorithm>
#include <cerrno>
#include <net/if.h>
#include <utility>

#include <linux/rtnetlink.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr Duration kPutBackEvery = 60s;
/// `ip addr flush` goes on until nothing is left, or gives up after ten looks.
constexpr Duration kOneGo = 3s;
constexpr Duration kPutBackPause = 200ms;
/// How long a planned move waits for the resets while the service still accepts connections.
constexpr std::chrono::milliseconds kResetTimeoutWhileServing = 1s;
/// Otherwise the wait adds to the downtime. The successor wakes the remaining clients.
constexpr std::chrono::milliseconds kResetTimeout = 30ms;
/// How long each machine waits for the rules of a drain. The old master still serves meanwhile.
constexpr std::chrono::milliseconds kDrainSetUpTimeout = 1s;

} // namespace

VipDriver::VipDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_choice(chooseInterface(this->config().own.as<VipSettings>()))
    , m_interface(configured())
    , m_announcer(this)
    , m_clients(this)
    , m_ports([this] { return m_isServiceRunning && !isPaused(); }, PortWatch::kDefaultGrace, this)
    , m_strays(*this)
    , m_later(this)
{
    m_later.setSingleShot(true);
    connect(&m_later, &QTimer::timeout, this, [this] {
        look();
        if (m_isUp)
            m_announcer.follow(m_interface.found());
    });
    connect(&m_announcer, &Announcer::conflictChanged, this,
        [this](const QString &what) { Q_EMIT alarmed(u"address-conflict"_s, what); });
    connect(&m_announcer, &Announcer::waitEnded, this, [this] {
        if (m_isServiceRunning)
            m_clients.wakeClients();
    });
    connect(&m_ports, &PortWatch::alarmChanged, this, [this](const control::AlarmMessage &what) {
        Q_EMIT alarmed(control::kPortAlarmCode, what);
    });
    connect(&m_ports, &PortWatch::waitingChanged, this, &Driver::rowChanged);
    connect(&m_clients, &ClientTracker::connectionsChanged, this,
        [this](const QByteArray &piece) { Q_EMIT said(ConnectionsChanged{piece}); });
    connect(&m_clients, &ClientTracker::drainChanged, this, &Driver::rowChanged);
    connect(&m_clients, &ClientTracker::drainReported, this, &Driver::said);
    // The old master may have answered for the addresses, if its firewall was reloaded.
    connect(&m_clients, &ClientTracker::forwardingEnded, this, [this](const QString &driver) {
        if (driver == this->config().name && m_isUp && m_clients.isHeld())
            m_announcer.announce();
    });
    connect(&m_clients, &ClientTracker::limitChanged, this, [this](bool isExceeded) {
        Q_EMIT alarmed(u"clients-not-covered"_s,
            isExceeded ? u"the virtual IPs have more than %1 connections, so some clients would "
                         u"not be told of a move"_s.arg(kConnectionsMax)
                       : QString());
    });
}

VipDriver::~VipDriver()
{
    m_announcer.disconnect(this);
    if (m_isUp && !m_isLeft)
        killNow();
}

// ---- actions

void VipDriver::start(const Activation &activation, Done done)
{
    m_carrierTolerance = activation.outageTolerance;
    m_carrierLostAt = kNever;
    m_reloadFailure.clear();
    m_strays.end();
    m_token = activation.token;
    m_move.reset();
    m_isServiceRunning = false;
    m_isUp = false;
    if (const QString why = prepareStart(); !why.isEmpty())
        return answer(std::move(done), why);
    m_isStarting = true;
    m_clients.acceptOffer(
        kDrainSetUpTimeout, [this, done = std::move(done)] { finishStart(done); });
}

void VipDriver::finishStart(const Done &done)
{
    const QString why
        = std::exchange(m_isStarting, false) ? m_interface.add() : u"start was interrupted"_s;
    m_isUp = why.isEmpty();
    if (m_isUp) {
        m_announcer.announce();
        m_ports.start(own());
    }
    answer(done, why);
}

void VipDriver::cutShort()
{
    m_isStarting = false;
    m_clients.endWait();
}

/// G1: a tenure keeps the interface that its fence plan names. Without a choice, the plan covers
/// all interfaces, so the driver may try again.
void VipDriver::updateChoice(Term token) const
{
    if (!m_isOurs && (token > m_choiceToken || !m_choice.problem.isEmpty()))
        m_choice = chooseInterface(config().own.as<VipSettings>());
    m_choiceToken = std::max(m_choiceToken, token);
}

QString VipDriver::prepareStart()
{
    updateChoice(m_token);
    if (!m_choice.problem.isEmpty())
        return m_choice.problem;
    if (!m_isOurs)
        m_interface.setSettings(configured());
    if (QString trouble = m_interface.trouble(); !trouble.isEmpty())
        return trouble;
    if (QString trouble = m_interface.trackedTrouble(); !trouble.isEmpty())
        return trouble;
    QString refusal = m_interface.machinesOwn();
    m_isRefused = !refusal.isEmpty();
    if (m_isRefused)
        return refusal;
    m_isOurs = true;
    // What a previous run left there may differ in more than the address. But with the only address
    // of an interface Linux would also remove all routes over that interface.
    if (QString stuck = own().mayBeOnlyAddress ? QString() : m_interface.remove(); !stuck.isEmpty())
        return stuck;

    m_putBackAt.clear();
    m_putBackNext = {};
    m_link = m_interface.found();
    if (QString deaf = watchNetwork(); !deaf.isEmpty())
        return deaf;
    if (QString mute = openAnnouncer(); !mute.isEmpty())
        return mute;
    trackClients();
    return {};
}

/// An address that every machine has, on its loopback interface, never moves.
void VipDriver::trackClients()
{
    if (config().runOn != RunOn::Master)
        return;
    auto held = std::make_shared<HeldAddresses>();
    held->driver = config().name;
    held->token = m_token;
    held->interface = m_interface.found();
    for (const IpPrefix &prefix : parsedAddresses())
        held->addresses.emplace_back(std::span(prefix.bytes).first(prefix.isV6 ? 16 : 4));
    held->daemonPort = scope().port;
    held->isTracked = own().resetsConnections;
    held->hasDrainKey = own().drain > 0ms;
    m_clients.hold(std::move(held));
}

QString VipDriver::watchNetwork()
{
    const std::uint32_t ofRoutes = own().routes.empty() ? 0 : RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
    m_networkWatch.emplace(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | ofRoutes,
        std::bind_front(&VipDriver::isRelevant, this), m_later);
    if (const int error = m_networkWatch->error(); error != 0)
        return u"cannot monitor network changes: "_s + qt_error_string(error);
    return {};
}

std::vector<IpPrefix> VipDriver::parsedAddresses() const
{
    std::vector<IpPrefix> addresses;
    for (const InterfaceAddress &one : own().addresses)
        addresses.push_back(parseIpPrefix(one.address.toStdString()).value_or(IpPrefix()));
    return addresses;
}

QString VipDriver::openAnnouncer()
{
    return m_announcer.open(m_interface.found(), parsedAddresses());
}

void VipDriver::refuseConnectionsDuringMove(std::uint16_t port)
{
    m_databasePorts.insert(port);
}

void VipDriver::take(const DriverOrder &order)
{
    if (const auto *move = std::get_if<AnnounceMove>(&order))
        m_move = move->token == m_token ? std::optional(*move) : std::nullopt;
    if (const auto *drain = std::get_if<DrainMessage>(&order);
        drain != nullptr && drain->driver == config().name && own().drain > 0ms)
        m_clients.recordOffer(*drain);
    m_clients.handle(order);
}

void VipDriver::stop(const Activation &activation, Done done)
{
    if (!activation.isRoleEnding || !m_isUp || m_isLeft)
        return answer(std::move(done), takeDown());
    const Duration drain = m_move && own().resetsConnections
        ? std::min<Duration>(own().drain, m_move->drainMax)
        : Duration::zero();
    const auto resetTimeout = m_isServiceRunning ? kResetTimeoutWhileServing : kResetTimeout;
    m_clients.beginMove({m_move.has_value(), std::exchange(m_databasePorts, {}), drain,
                            m_move && m_move->awaitsAnnouncement},
        drain > 0ms ? kDrainSetUpTimeout : resetTimeout,
        [this, done = std::move(done)] { answer(done, takeDown()); });
}

void VipDriver::fence(
    const Activation & /*activation*/, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    answer(std::move(done), takeDown());
}

void VipDriver::sweep(Duration /*killWithin*/, Done done)
{
    answer(std::move(done), takeDown());
}

QString VipDriver::takeDown()
{
    m_isUp = false;
    m_reloadFailure.clear();
    m_networkWatch.reset();
    m_ports.stop();
    m_announcer.close();
    if (std::exchange(m_isRefused, false))
        return {}; // Nothing was added.
    QString stuck;
    m_clients.release([&] { stuck = removeAll(); });
    if (stuck.isEmpty()) {
        updateChoice(m_choiceToken);
        m_interface.setSettings(configured());
        watchStrays();
    }
    return stuck;
}

void VipDriver::watchStrays()
{
    // The subnet may have appeared on an interface since the choice, as with a late DHCP lease.
    const auto chooseAgain = [this] {
        const auto &written = config().own.as<VipSettings>();
        const InterfaceChoice choice = chooseInterface(written);
        if (m_isOurs || !choice.problem.isEmpty() || choice.name == own().interface)
            return false;
        m_interface.setSettings(withInterface(written, choice.name));
        watchStrays();
        return true;
    };
    m_strays.begin(
        own().addresses, [this] { return removeAll(); }, chooseAgain);
}

QString VipDriver::removeAll()
{
    if (!m_isOurs) {
        if (QString refusal = m_interface.machinesOwn(); !refusal.isEmpty())
            return refusal;
    }
    QString stuck = m_interface.remove();
    m_isOurs = m_isOurs && !stuck.isEmpty();
    return stuck;
}

void VipDriver::killNow()
{
    m_isUp = m_isStarting = false;
    m_announcer.close(); // It would defend the addresses against the next master.
    if (m_isRefused)
        return;
    m_clients.release([this] {
        if (const QString stuck = m_interface.remove(); !stuck.isEmpty())
            qCWarning(lcDrivers).noquote() << config().name + u": "_s + stuck;
    });
}

void VipDriver::check(const Activation & /*activation*/, Done done)
{
    answer(std::move(done), fault());
}

void VipDriver::reassert()
{
    look(); // Of what was taken away during a pause there is no more news.
    if (m_isUp)
        m_announcer.announce();
}

Outcome VipDriver::suspend()
{
    m_clients.setSuspended(true);
    const QString stuck = m_interface.remove();
    return stuck.isEmpty() ? Outcome::ok() : Outcome::failed(stuck);
}

/// If the addresses cannot be added, look() finds them missing.
void VipDriver::resume()
{
    m_ports.restartGracePeriod();
    m_carrierLostAt = kNever;
    if (m_isUp && m_interface.add().isEmpty())
        m_announcer.announce();
    m_clients.setSuspended(false);
    m_later.start(0);
}

void VipDriver::describe(control::DriverRow &row) const
{
    if (m_ports.isWaiting() && row.detail.isEmpty())
        row.detail = control::kAwaitingPortsDetail;
    row.drainingConnections = m_clients.drainingConnections(config().name);
}

void VipDriver::setServiceRunning(bool isRunning)
{
    // Unlike reassert(), this also waits for the drivers with `on_failure: ignore`. They may move
    // the address at a provider, or restore the connections that a gateway forwards.
    if (!std::exchange(m_isServiceRunning, isRunning) && isRunning && m_isUp
        && !m_announcer.isWaiting())
        m_clients.wakeClients();
    if (!isRunning)
        m_ports.restartGracePeriod();
}

void VipDriver::answer(Done done, const QString &why)
{
    QMetaObject::invokeMethod(
        this,
        [done = std::move(done), why] {
            done(why.isEmpty() ? Outcome::ok() : Outcome::failed(why));
        },
        Qt::QueuedConnection);
}

// ---- reload

bool VipDriver::addFence(guard::FencePlan &plan, const Activation &activation) const
{
    updateChoice(activation.token);
    return addRemovalFrom(m_choice.problem.isEmpty() ? m_choice.name : kUnknownInterface, plan);
}

/// Each interface takes one step, so drivers without `interface` share the step for any interface.
bool VipDriver::addCompactFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    const QString &written = config().own.as<VipSettings>().interface;
    return addRemovalFrom(written.isEmpty() ? kUnknownInterface : written, plan);
}

/// G1: the guard knows an address until it is removed, even if the file no longer has it.
bool VipDriver::addRemovalFrom(const QString &interface, guard::FencePlan &plan) const
{
    return addRemoval(plan, withInterface(configured(), interface).addresses)
        && addRemoval(plan, m_interface.addressesNotIn(VipInterface(configured())));
}

/// G1: the chain calls this only when the guard knows both the old and the new addresses.
void VipDriver::onAdjusted()
{
    if (own() == configured())
        return;
    if (!m_isOurs) {
        m_interface.setSettings(configured());
        if (m_strays.isWatching())
            watchStrays();
        return;
    }
    // After a failed start or stop, the next stop removes the old addresses and takes the new ones.
    if (!m_isUp)
        return;
    m_reloadFailure = applyReload();
    trackClients();
    m_ports.start(own());
    m_later.start(0);
}

QString VipDriver::applyReload()
{
    VipInterface next(configured());
    if (QString refusal = next.machinesOwn(next.addressesNotIn(m_interface)); !refusal.isEmpty())
        return refusal;
    if (QString stuck = m_interface.removeExcept(next); !stuck.isEmpty())
        return stuck;
    const bool hasOtherAddresses = own().addresses != configured().addresses;
    const bool hasOtherRoutes = own().routes != configured().routes;
    m_interface.setSettings(configured());
    if (!hasOtherAddresses && !hasOtherRoutes)
        return {};
    m_putBackAt.clear();
    QString why = m_interface.addMissing();
    if (why.isEmpty())
        why = watchNetwork();
    if (why.isEmpty() && hasOtherAddresses) {
        why = openAnnouncer();
        m_announcer.announce();
    }
    return why;
}

// ---- what happens to the interface

/// VipInterface::trouble() or trackedTrouble(), except for a carrier or a tracked interface that
/// has only just been lost. A switch or a bond often brings it back sooner than a failover would
/// end.
QString VipDriver::lastingTrouble()
{
    QString trouble = m_interface.trouble();
    if (trouble.isEmpty())
        trouble = m_interface.trackedTrouble();
    const auto flags = m_interface.found().flags;
    const Instant now = clusterNow();
    if ((flags & IFF_UP) == 0 || trouble.isEmpty()) {
        // The switch may have forgotten where the addresses are.
        if (std::exchange(m_carrierLostAt, kNever) != kNever && trouble.isEmpty() && m_isUp)
            m_announcer.announce();
        return trouble;
    }
    m_carrierLostAt = std::min(m_carrierLostAt, now);
    if (now >= m_carrierLostAt + m_carrierTolerance)
        return trouble;
    m_later.start(timerSpan(m_carrierLostAt + m_carrierTolerance - now));
    return {};
}

/// Why the addresses cannot be reached, or what is not as it was set up; or nothing.
QString VipDriver::fault()
{
    if (!m_reloadFailure.isEmpty())
        return m_reloadFailure;
    if (QString trouble = lastingTrouble(); !trouble.isEmpty())
        return trouble;
    return textOf(m_interface.missing());
}

QString VipDriver::textOf(const QStringList &missing) const
{
    return missing.isEmpty()
        ? QString()
        : u"%1 does not have %2"_s.arg(own().interface, joinFirstFew(missing, u", "_s));
}

/// What the other vip drivers do is not relevant, so that a move's cost stays linear. That includes
/// the unchanged interface, which the kernel reports when they set `promote_secondaries`.
bool VipDriver::isRelevant(const NetworkWatch::Event &event)
{
    if (event.address)
        return event.address->interface == m_link.index && m_interface.isAffectedBy(*event.address);
    if (!event.interface)
        return m_interface.isOfRoutes(event.message);
    if (event.interface->index != m_link.index)
        return !own().trackedInterfaces.isEmpty();
    return std::exchange(m_link, *event.interface) != m_link || event.message.type() == RTM_DELLINK;
}

void VipDriver::look()
{
    if (!m_isUp)
        return;
    QString why = m_reloadFailure.isEmpty() ? lastingTrouble() : m_reloadFailure;
    const QStringList missing = why.isEmpty() ? m_interface.missing() : QStringList();
    if (!missing.isEmpty())
        why = textOf(missing);
    else if (why.isEmpty() && !isPaused())
        why = m_interface.giveWay();
    if (why.isEmpty())
        return;
    const bool isSameInterface = m_interface.found().index == m_link.index;
    if (missing.isEmpty() || !isSameInterface || isPaused() || !putBack(missing, why))
        Q_EMIT inDoubt(why);
}

/// Services of the operating system take away what they have not added when they are updated.
bool VipDriver::putBack(const QStringList &missing, const QString &why)
{
    const Instant now = clusterNow();
    const bool isAgain = std::any_of(missing.begin(), missing.end(), [&](const QString &one) {
        const auto before = m_putBackAt.constFind(one);
        return before != m_putBackAt.constEnd() && now - *before > kOneGo
            && now - *before <= kPutBackEvery;
    });
    if (isAgain)
        return false;
    if (now < m_putBackNext) {
        m_later.start(timerSpan(m_putBackNext - now));
        return true;
    }
    m_putBackNext = now + kPutBackPause;
    for (const QString &one : missing) {
        if (now - m_putBackAt.value(one) > kOneGo)
            m_putBackAt.insert(one, now);
    }
    const QString stuck = m_interface.add();
    qCWarning(lcDrivers).noquote()
        << u"%1: %2, another program has removed or changed it -> %3"_s.arg(
               config().name, why, stuck.isEmpty() ? u"restored"_s : stuck);
    if (stuck.isEmpty())
        m_announcer.announce();
    return stuck.isEmpty();
}

} // namespace clustd::drivers
