#pragma once

#include "drivers/vip/neighbour_packets.h"
#include "util/descriptor.h"
#include "util/interfaces.h"

#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

#include <memory>
#include <optional>
#include <vector>

namespace clustd::drivers {

/// Tells the machines of one link that addresses are here now, and hears of others that say the
/// same of themselves. Speaks ARP and neighbour discovery; where an interface is no Ethernet there
/// is nobody to tell, and it does nothing.
///
/// Thread: that of its owner, with an event loop. Owner: QObject parent.
class Announcer : public QObject
{
    Q_OBJECT
public:
    explicit Announcer(QObject *parent = nullptr);
    ~Announcer() override;

    /// Makes ready to speak. @return why that is impossible; empty: it is not
    [[nodiscard]] QString open(
        const NetworkInterface &interface, const std::vector<IpPrefix> &addresses);
    void close();

    /// Now, when the addresses are there, and again after 100 ms, 1 s and 10 s: a switch may not
    /// forward yet, and nobody confirms.
    /// Routers drop most of a large burst, so many addresses are also announced one by one.
    void announce();
    /// Whether an IPv6 address is still unannounced, because the kernel does not yet accept its
    /// packets. That takes a few milliseconds, even without duplicate address detection.
    [[nodiscard]] bool isWaiting() const { return m_acceptTimer.isActive(); }
    /// Announces again if the interface has got another MAC address, as a bridge or a bond may.
    void follow(const NetworkInterface &interface);

Q_SIGNALS:
    void waitEnded();
    /// Who else has which address, with the remedy; empty: nobody any more.
    void conflictChanged(const QString &what);

private:
    /// One of our addresses, and who else has it.
    struct Held
    {
        IpPrefix address;
        std::optional<MacAddress> rival;
        int silences = 0; ///< Questions in a row that the rival did not answer
    };
    struct Ear
    {
        Descriptor socket;
        std::unique_ptr<QSocketNotifier> notifier;
        std::vector<Announcer *> users;
    };

    [[nodiscard]] bool openArp();
    [[nodiscard]] bool openDiscovery();
    [[nodiscard]] bool attachArpFilter() const;
    void listen(Ear &ear);
    void setListening(bool isListening);
    void say();
    void announceAccepted();
    void announceAddress(const IpPrefix &address, bool isForwarding) const;
    void announceNextPaced();
    void ask();
    void sendArp(const Packet &packet) const;
    void sendDiscovery(const Packet &packet, const IpPrefix &target, const IpPrefix &source) const;
    void watch();
    void readAll();
    void hear(const Claim &claim);
    [[nodiscard]] bool isOurs(const MacAddress &mac) const;
    [[nodiscard]] bool hasRival() const;
    [[nodiscard]] QString nameOf(const MacAddress &mac) const;
    void tellConflict();

    NetworkInterface m_interface;
    std::vector<Held> m_held;
    /// The announcers of a thread share it, because closing a packet socket blocks for about 10 ms.
    std::shared_ptr<Ear> m_arp = std::make_shared<Ear>();
    Ear m_discovery;
    QString m_conflict; ///< As it was last told
    std::size_t m_repeats = 0; ///< Of the announcement under way
    QTimer m_repeat;
    QTimer m_watch;
    QTimer m_paceTimer;
    std::vector<IpPrefix> m_unannounced;
    QTimer m_acceptTimer;
    std::size_t m_pacedRemaining = 0;
    std::size_t m_pacedCount = 0; ///< Selects the next address. announce() does not reset it.
};

} // namespace clustd::drivers
