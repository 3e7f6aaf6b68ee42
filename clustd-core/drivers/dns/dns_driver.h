#pragma once

#include "drivers/dns/dns_provider.h"
#include "drivers/dns/dns_settings.h"
#include "drivers/network/provider_driver.h"

#include <memory>

namespace clustd::drivers {

/// A name that points to the master.
///
/// start reads, changes what is wrong, and reads again. While this machine is master its check
/// looks every `look_every`, and after a heal, and puts right what somebody else has changed. A
/// check fails only where the name is known to point elsewhere and that cannot be changed: a
/// provider that is down harms no service. A stop changes nothing: the next master does.
class DnsDriver final : public ProviderDriver
{
    Q_OBJECT
public:
    /// @param config its `own` holds DnsSettings
    DnsDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    ~DnsDriver() override;

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void reassert() override { m_nextLook = {}; }
    [[nodiscard]] bool restsOnOthers() const override { return false; }

private:
    [[nodiscard]] const DnsSettings &own() const { return config().own.as<DnsSettings>(); }
    [[nodiscard]] ProviderSettings providerSettings() const override;
    void verifyAccess(NetworkTask &task, const AccessCallback &then) override;
    /// Reads the records, and notes where they point.
    void read(NetworkTask &task, const std::function<void(const DnsProvider::Found &)> &then);
    void reportFailedRead(const DnsTrouble &trouble);
    void clearFailedReads();
    void correct(NetworkTask *task, bool isWritten);
    void onTrouble(NetworkTask *task, const DnsTrouble &trouble, bool isWritten);
    void look(NetworkTask *task);
    void end(const Activation &activation, const QString &what, Done done);

    std::unique_ptr<DnsProvider> m_provider;
    bool m_isStarted = false;
    int m_failedReadCount = 0; ///< Consecutive failures of the check's reads.
    Instant m_nextLook{}; ///< Of the check
};

} // namespace clustd::drivers
