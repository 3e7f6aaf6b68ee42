#include "drivers/app/app_driver.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/contract/earlier_drivers.h"

#include <algorithm>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kSocketPathMax = 107; ///< sockaddr_un

class AppType final : public DriverType, public UsesEarlierDrivers
{
public:
    [[nodiscard]] QString name() const override { return u"app"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"your own program, which clustd tells when to be active"_s;
    }
    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"socket"_s, u"path"_s, u"app/NAME.sock in clustd's runtime directory"_s,
                    u"the Unix socket that the program connects to"_s},
            {u"user"_s, u"name or number"_s, u"none"_s,
                u"the user that may connect, besides root and the user that started clustd"_s}};
    }
    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &) const override
    {
        AppSettings own;
        own.socket = section.neededPath(u"socket"_s, u"give a value, or remove the key"_s)
                         .value_or(QString());
        if (own.socket.toLocal8Bit().size() > kSocketPathMax)
            section.fault(u"socket"_s,
                u"exceeds the limit of %1 bytes for a socket path"_s.arg(kSocketPathMax),
                u"use a shorter one, such as /run/clustd/app/NAME.sock"_s);
        own.account = readAccount(section);
        return Settings(own);
    }
    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &own) const override
    {
        const QString socket = own.as<AppSettings>().socket;
        return socket.isEmpty() ? QList<ExclusiveResource>()
                                : QList<ExclusiveResource>{ownedPath(socket, u"socket"_s)};
    }
    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const QString socket = driver.own.as<AppSettings>().socket;
        return u"a program at "_s + (socket.isEmpty() ? u"the default socket"_s : socket);
    }
    [[nodiscard]] QList<Finding> examineAfter(std::span<const DriverConfig> earlier,
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        const auto mayStartProgram = [this](const DriverConfig &other) {
            return other.needsLease() && other.type->hasProcesses() && other.type != this;
        };
        // The check before a reload is read-only. It must accept settings that let the program in.
        if (scope.isReadOnly || std::ranges::any_of(earlier, mayStartProgram)
            || !ProgramAbsence::isOverdue(scope, driver.name, clusterNow()))
            return examine(driver, scope);
        return {{u"driver"_s, Health::Fault,
            driver.name + u": no program is connected, or it sends no requests"_s,
            u"start or restart the program on that machine, and check its socket and its user"_s}};
    }
    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<AppDriver>(driver, scope);
    }
    /// The program ends its work by its own clock, and which process it is, only AppDriver knows.
    [[nodiscard]] bool addFence(guard::FencePlan &, const DriverConfig &, const ProcessScope &,
        const Activation &) const override
    {
        return true;
    }
};

} // namespace

const DriverType *appType()
{
    static const AppType type;
    return &type;
}

} // namespace clustd::drivers
