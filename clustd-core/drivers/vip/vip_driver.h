#pragma once

#include "drivers/contract/database_server.h"
#include "drivers/contract/driver.h"
#include "drivers/contract/network_watch.h"
#include "drivers/contract/service_observer.h"
#include "drivers/contract/stray_addresses.h"
#include "drivers/vip/announcer.h"
#include "drivers/vip/clients/client_tracker.h"
#include "drivers/vip/interface_choice.h"
#include "drivers/vip/port_watch.h"
#include "drivers/vip/vip_interface.h"
#include "drivers/vip/vip_settings.h"

#include <QHash>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

/// Addresses on an interface of this machine, with routes that leave from them, while it is master.
///
/// start: they are added, and the neighbours are told. Fails at once where the interface cannot
/// serve, or where an address is the machine's own.
/// stop, fence, sweep: they are gone at once. Only the stop of a planned move first prepares
/// the resets of the clients' connections, or begins to drain them (ClientTracker).
/// The kernel tells of each change: an interface that is removed, renamed or down is inDoubt(), as
/// is one whose carrier stays lost for Activation::outageTolerance. A tracked interface may have
/// any of these faults for that long. An address or a route that
/// somebody takes away or changes is put back as it was, and is inDoubt() when that happens again
/// within a minute; what a network service takes away in one go, as often as it looks, counts once.
/// Another machine that answers for an address is the alarm `address-conflict`; nothing waits for
/// finding that out. Once it has stopped, it removes these addresses if another program adds them
/// (StrayAddresses). A reload adds and removes only the addresses and routes that have changed.
class VipDriver final : public Driver, public ServiceObserver, public DatabaseAddress
{
    Q_OBJECT
public:
    /// @param config its `own` holds VipSettings
    VipDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Takes the addresses away, unless leaveRunning() was said.
    ~VipDriver() override;

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override;
    void reassert() override;
    [[nodiscard]] Outcome suspend() override;
    void resume() override;
    /// Whoever connects meanwhile is refused at once, instead of waiting a second for an answer.
    [[nodiscard]] bool restsOnOthers() const override { return false; }
    void leaveRunning() override { m_isLeft = true; }
    [[nodiscard]] bool addFence(
        guard::FencePlan &plan, const Activation &activation) const override;
    [[nodiscard]] bool addCompactFence(
        guard::FencePlan &plan, const Activation &activation) const override;
    void take(const DriverOrder &order) override;
    void describe(control::DriverRow &row) const override;
    void setServiceRunning(bool isRunning) override;
    void refuseConnectionsDuringMove(std::uint16_t port) override;

protected:
    void onAdjusted() override;

private:
    /// The settings in force. They are those of config() unless a reload could not be applied.
    [[nodiscard]] const VipSettings &own() const { return m_interface.settings(); }
    [[nodiscard]] VipSettings configured() const
    {
        return withInterface(config().own.as<VipSettings>(), m_choice.name);
    }
    void updateChoice(Term token) const;
    [[nodiscard]] QString applyReload();
    [[nodiscard]] QString watchNetwork();
    [[nodiscard]] std::vector<IpPrefix> parsedAddresses() const;
    [[nodiscard]] QString openAnnouncer();
    void trackClients();
    void watchStrays();
    [[nodiscard]] QString prepareStart();
    void finishStart(const Done &done);
    [[nodiscard]] QString takeDown();
    [[nodiscard]] QString removeAll();
    [[nodiscard]] QString lastingTrouble();
    [[nodiscard]] QString fault();
    [[nodiscard]] QString textOf(const QStringList &missing) const;
    [[nodiscard]] bool isRelevant(const NetworkWatch::Event &event);
    void look();
    [[nodiscard]] bool putBack(const QStringList &missing, const QString &why);
    void answer(Done done, const QString &why);
    [[nodiscard]] bool addRemovalFrom(const QString &interface, guard::FencePlan &plan) const;

    mutable InterfaceChoice m_choice; ///< addFence() makes the choice for a tenure.
    mutable Term m_choiceToken;
    VipInterface m_interface;
    Announcer m_announcer;
    ClientTracker m_clients;
    std::set<std::uint16_t> m_databasePorts; ///< The next stop refuses these ports.
    Term m_token; ///< The fencing token of the last start.
    std::optional<AnnounceMove> m_move; ///< If that command has arrived for that token.
    bool m_isStarting = false;
    PortWatch m_ports;
    StrayAddresses m_strays; ///< While it is down
    std::optional<NetworkWatch> m_networkWatch; ///< While it is up
    NetworkInterface m_link; ///< The interface of the start, as the kernel has last reported it
    QHash<QString, Instant> m_putBackAt; ///< When each thing had last been taken away
    Instant m_putBackNext{}; ///< Not before
    Duration m_carrierTolerance{};
    Instant m_carrierLostAt = kNever;
    QString m_reloadFailure; ///< The check fails with it until the next start.
    QTimer m_later;
    bool m_isUp = false;
    bool m_isServiceRunning = false;
    bool m_isOurs = false; ///< Whatever of the addresses is there, we have put it there
    bool m_isRefused = false; ///< The last start left an address alone that is the machine's own
    bool m_isLeft = false; ///< By hand: the addresses outlive us
};

} // namespace clustd::drivers
