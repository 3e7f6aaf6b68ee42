#include "drivers/contract/type_provisioning.h"

#include "drivers/contract/driver_type.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

const TypeProvisioning &DriverType::provisioning() const
{
    static const TypeProvisioning defaults;
    return defaults;
}

std::optional<InitOption> TypeProvisioning::initCommandOption() const
{
    return std::nullopt;
}

bool TypeProvisioning::isValidInitOptionValue(const QString & /*word*/) const
{
    return false;
}

QString TypeProvisioning::driverConfigYaml(const QString & /*value*/) const
{
    return {};
}

QString TypeProvisioning::configYamlFromRunningService(const QString & /*value*/) const
{
    return {};
}

bool TypeProvisioning::runsServiceNamedByInitOption(
    const DriverConfig & /*driver*/, const QString & /*value*/) const
{
    return false;
}

bool TypeProvisioning::runsUnit(const DriverConfig & /*driver*/, const QString & /*unit*/) const
{
    return false;
}

std::vector<InterfaceAddress> TypeProvisioning::virtualIps(const DriverConfig & /*driver*/) const
{
    return {};
}

bool TypeProvisioning::mayServeHttp() const
{
    return false;
}

std::unique_ptr<LocalData> TypeProvisioning::createLocalDataAccess(
    const DriverConfig & /*driver*/, const ProcessScope & /*scope*/) const
{
    return nullptr;
}

QList<Finding> TypeProvisioning::checkOwnAddressNotManaged(const DriverConfig & /*driver*/,
    const QString & /*host*/, const std::function<QString()> & /*resolve*/) const
{
    return {};
}

QList<Finding> TypeProvisioning::checkHeartbeatInterface(
    const DriverConfig & /*driver*/, const QString & /*interface*/) const
{
    return {};
}

std::optional<SystemdDropIn> TypeProvisioning::systemdDropIn() const
{
    return std::nullopt;
}

void TypeProvisioning::cleanUpAfterAdoptingService(const DriverConfig & /*driver*/) const
{
}

QJsonObject TypeProvisioning::captureServiceState(const DriverConfig & /*driver*/) const
{
    return {};
}

Result<QString> TypeProvisioning::restoreServiceState(
    const DriverConfig &driver, const QJsonObject & /*state*/, const HandBackContext &context) const
{
    return handServiceBackToOs(driver, context);
}

QString TypeProvisioning::handBackEffect(const DriverConfig & /*driver*/) const
{
    return u"will be STOPPED, because nothing but clustd starts it"_s;
}

Result<QString> TypeProvisioning::handServiceBackToOs(
    const DriverConfig & /*driver*/, const HandBackContext & /*context*/) const
{
    return u"is stopped, because nothing but clustd starts it"_s;
}

Result<void> TypeProvisioning::verifyServiceStillReachable(
    const DriverConfig & /*driver*/, const HandBackContext & /*context*/) const
{
    return {};
}

bool TypeProvisioning::tryRestartAfterLeavingCluster(const DriverConfig & /*driver*/) const
{
    return false;
}

QString restoredServiceText(bool wasRunning)
{
    return wasRunning ? u"runs without clustd, as it did before"_s
                      : u"is stopped, as it was before"_s;
}

QString yamlQuoted(const QString &value)
{
    return u'\'' + QString(value).replace(u'\'', u"''"_s) + u'\'';
}

QString yamlLineAllowingSuspension()
{
    return u"    suspend: true  # during a network outage, freeze it instead of killing it\n"_s;
}

} // namespace clustd::drivers
