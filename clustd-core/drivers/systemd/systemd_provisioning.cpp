#include "drivers/systemd/systemd_provisioning.h"

#include "drivers/contract/system_programs.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/wrapper_unit.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QString unitToEnable(const QString &unit)
{
    const QString wrapper = soleWrapperOf(unit);
    return wrapper.isEmpty() ? unit : wrapper;
}

class SystemdProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] bool runsUnit(const DriverConfig &driver, const QString &unit) const override
    {
        const QString &configured = driver.own.as<SystemdSettings>().unit;
        return configured == unit || configured == unit + u".service"_s
            || unitsBehind(unit).contains(configured);
    }

    [[nodiscard]] bool mayServeHttp() const override { return true; }

    [[nodiscard]] QJsonObject captureServiceState(const DriverConfig &driver) const override
    {
        const QString state = systemctl(
            {u"show"_s, u"-P"_s, u"ActiveState"_s, driver.own.as<SystemdSettings>().unit})
                                  .value_or(QString());
        if (state == u"inactive" || state == u"failed" || state == u"deactivating")
            return {};
        return {{u"running"_s, true}};
    }

    [[nodiscard]] Result<QString> restoreServiceState(const DriverConfig &driver,
        const QJsonObject &state, const HandBackContext & /*context*/) const override
    {
        const QString &unit = driver.own.as<SystemdSettings>().unit;
        const bool wasRunning = state[u"running"_s].toBool();
        // clustd's attempts may have exhausted the unit's start limit.
        static_cast<void>(systemctl({u"reset-failed"_s, unit}));
        Result<QString> done = systemctl({wasRunning ? u"start"_s : u"stop"_s, unit});
        if (done && wasRunning)
            done = systemctl({u"is-active"_s, unit});
        return done ? restoredServiceText(wasRunning) : done;
    }

    [[nodiscard]] QString handBackEffect(const DriverConfig &driver) const override
    {
        return driver.own.as<SystemdSettings>().isOfUser ? TypeProvisioning::handBackEffect(driver)
                                                         : QString();
    }

    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        const auto &settings = driver.own.as<SystemdSettings>();
        if (settings.isOfUser)
            return TypeProvisioning::handServiceBackToOs(driver, context);
        Result<QString> done = systemctl({u"enable"_s, u"--now"_s, unitToEnable(settings.unit)});
        if (done)
            done = systemctl({u"is-active"_s, settings.unit});
        return done ? u"keeps running, and is enabled"_s : done;
    }

    [[nodiscard]] bool tryRestartAfterLeavingCluster(const DriverConfig &driver) const override
    {
        const auto &settings = driver.own.as<SystemdSettings>();
        return !settings.isOfUser && systemctl({u"is-enabled"_s, unitToEnable(settings.unit)})
            && systemctl({u"start"_s, settings.unit});
    }
};

} // namespace

const TypeProvisioning &systemdProvisioning()
{
    static const SystemdProvisioning hooks;
    return hooks;
}

QString systemdDriverYaml(const QString &name, const QString &unit, const QUrl &check)
{
    QString text = u"  - name: %1\n"
                   "    type: systemd\n"
                   "    unit: %2\n"_s.arg(name, yamlQuoted(unit));
    if (!check.isEmpty())
        text += u"    check: %1\n"_s.arg(yamlQuoted(check.toString()));
    return text;
}

} // namespace clustd::drivers
