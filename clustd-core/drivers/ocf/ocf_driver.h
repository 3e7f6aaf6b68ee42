#pragma once

#include "drivers/exec/promotable_driver.h"
#include "drivers/ocf/ocf_sandbox.h"
#include "drivers/ocf/ocf_settings.h"

namespace clustd::drivers {

/// What one action finds beside OcfAgent::environment(). @param action as OCF names it
/// @param interval of a monitor; 0: it is asked once
[[nodiscard]] Environment ocfActionEnvironment(
    const QString &action, const QString &node, Duration within, Duration interval);

/// @param interval as ocfActionEnvironment(); of a service that has been started
void completeOcfCommand(ChildSpec &spec, const char *action, const DriverConfig &config,
    const QString &node, Duration within, Duration interval);

/// Returns the address of an IPaddr2 or IPaddr agent, which a fence can remove without the agent.
[[nodiscard]] std::vector<InterfaceAddress> addressOfAgent(const OcfSettings &settings);

/// An OCF agent as Pacemaker would run it, with the environment and the exit codes of the standard.
class OcfDriver final : public PromotableDriver
{
public:
    /// @param config its `own` holds OcfSettings
    using PromotableDriver::PromotableDriver;

    void check(const Activation &activation, Done done) override;
    void describe(control::DriverRow &row) const override;

protected:
    [[nodiscard]] const ExecSettings &own() const override { return settings().commands; }
    [[nodiscard]] std::vector<InterfaceAddress> killedAddresses() const override
    {
        return addressOfAgent(settings());
    }
    void complete(ChildSpec &spec, const char *action, Duration within) const override
    {
        completeOcfCommand(spec, action, config(), scope().node, within,
            isStarted() ? config().checkInterval : Duration::zero());
    }
    [[nodiscard]] bool isRefusal(int exitCode) const override
    {
        constexpr int kNotInstalled = 5; // OCF resource agent API 1.1, 'Return codes'
        return exitCode == kNotInstalled;
    }
    [[nodiscard]] int checkCode() const override;
    [[nodiscard]] std::optional<SecondCopyProbe> secondCopyProbe() const override;
    [[nodiscard]] bool saysLevel() const override { return isPromotable(); }
    [[nodiscard]] Command roleCommand(const QString &action) const override
    {
        return {{settings().agent.path(), action}};
    }

private:
    [[nodiscard]] const OcfSettings &settings() const { return config().own.as<OcfSettings>(); }

    const bool m_isInSandbox = isInUnitSandbox();
};

} // namespace clustd::drivers
