#include "drivers/ocf/ocf_driver.h"

#include "drivers/processes/command_environment.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// Exit codes of `monitor` in the OCF resource agent API 1.1.
constexpr int kMonitorRunning = 0;
constexpr int kMonitorGenericError = 1;
constexpr int kMonitorPromoted = 8;
constexpr int kMonitorFailedPromoted = 9;
constexpr int kMonitorDegraded = 190;
constexpr int kMonitorDegradedPromoted = 191;

/// A degraded service still works, so it counts as running.
int withoutDegradation(int code)
{
    if (code == kMonitorDegraded)
        return kMonitorRunning;
    return code == kMonitorDegradedPromoted ? kMonitorPromoted : code;
}

std::optional<bool> isRunningMonitorCode(int code)
{
    // The service may be running but unwell, or the agent may have failed before it looked.
    if (code == kMonitorGenericError)
        return std::nullopt;
    const int plain = withoutDegradation(code);
    return plain == kMonitorRunning || plain == kMonitorPromoted || plain == kMonitorFailedPromoted;
}

} // namespace

void OcfDriver::check(const Activation &activation, Done done)
{
    PromotableDriver::check(activation, [this, done = std::move(done)](const Outcome &outcome) {
        done(!isPromotable() && checkCode() == kMonitorRunning ? Outcome::ok() : outcome);
    });
}

int OcfDriver::checkCode() const
{
    return withoutDegradation(PromotableDriver::checkCode());
}

std::optional<SecondCopyProbe> OcfDriver::secondCopyProbe() const
{
    // A monitor with the interval 0 is what Pacemaker calls a probe, and runs on every node.
    SecondCopyProbe probe{own().check, followerCheckSpec(*this, own()), isRunningMonitorCode};
    probe.spec.argv = own().check.command.argv;
    completeOcfCommand(
        probe.spec, "check", config(), scope().node, config().timeouts.check, Duration::zero());
    return probe;
}

void OcfDriver::describe(control::DriverRow &row) const
{
    if (m_isInSandbox)
        row.alarms[u"agent-confined"_s]
            = u"the agent runs in the sandbox of clustd's unit, where it can fail unnoticed"_s;
}

void completeOcfCommand(ChildSpec &spec, const char *action, const DriverConfig &config,
    const QString &node, Duration within, Duration interval)
{
    const QLatin1StringView verb(action);
    // Agents count in whole seconds, take some off, and try nothing where none is left. They are
    // killed when the time is over, whatever they were told.
    const bool isWayDown = verb == "stop"_L1 || verb == "fence"_L1 || verb == "demote"_L1;
    const Duration told = isWayDown ? std::max(within, config.timeouts.stop) : within;
    const Environment added = ocfActionEnvironment(
        spec.argv.last(), node, told, verb == "check"_L1 ? interval : Duration::zero());
    QList<QByteArray> entries;
    for (const auto &[name, value] : added)
        entries += name.toLocal8Bit() + '=' + value.toLocal8Bit();
    const QString &checkLevel = config.own.as<OcfSettings>().checkLevel;
    if (verb == "check"_L1 && interval > Duration::zero() && !checkLevel.isEmpty())
        entries += "OCF_CHECK_LEVEL=" + checkLevel.toLatin1();
    spec.environment = withEnvironment(spec.environment, entries);
    spec.exitMeaning = ocfMeaning;
}

std::vector<InterfaceAddress> addressOfAgent(const OcfSettings &settings)
{
    const QString agent = settings.agent.name();
    // No interface has this name, so the address is removed from wherever it is.
    InterfaceAddress found{{}, u"*"_s};
    for (const auto &[variable, value] : settings.parameters) {
        if (variable == u"OCF_RESKEY_ip")
            found.address = value + (value.contains(u':') ? u"/128"_s : u"/32"_s);
        else if (variable == u"OCF_RESKEY_nic" && !value.isEmpty() && !faultOfInterfaceName(value))
            found.interface = value;
    }
    if ((!agent.endsWith(u":IPaddr2") && !agent.endsWith(u":IPaddr"))
        || faultOfServiceAddress(found.address))
        return {};
    return {found};
}

Environment ocfActionEnvironment(
    const QString &action, const QString &node, Duration within, Duration interval)
{
    const auto inMs = [](Duration span) { return QString::number(timerSpan(span).count()); };
    return {{u"OCF_RESKEY_CRM_meta_name"_s, action},
        {u"OCF_RESKEY_CRM_meta_timeout"_s, inMs(within)},
        {u"OCF_RESKEY_CRM_meta_interval"_s, inMs(interval)},
        {u"OCF_RESKEY_CRM_meta_on_node"_s, node}, {u"OCF_RESKEY_crm_feature_set"_s, u"3.15.0"_s}};
}

} // namespace clustd::drivers
