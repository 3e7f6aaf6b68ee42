#include "topology/machine_words.h"

#include "common/service_words.h"

#include <QFontInfo>

#include <algorithm>
#include <cmath>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kPixelsMin = 9;

MachineLine driverLine(const control::DriverRow &driver, const QString &unhealthy)
{
    const bool isFine = driver.healthy && driver.isUp();
    const bool isMoving = driver.state == u"starting" || driver.state == u"stopping";
    const bool isBad = !driver.healthy || driver.state == u"failed";
    QString text = driver.name;
    if (!isFine || driver.state == u"promoted")
        text += u": "_s
            + (driver.healthy || driver.state == u"failed" || driver.state == u"suspended"
                    ? driverWord(driver.state)
                    : unhealthy);
    if (isFine)
        return {text, Tone::Good, u"check"_s, 4};
    if (isMoving)
        return {text, Tone::Accent, u"clock"_s, 5};
    return {text, isBad ? Tone::Bad : Tone::Muted, isBad ? u"cross"_s : QString(), isBad ? 7 : 2};
}

} // namespace

QFont readable(const QFont &font, double factor, bool isBold)
{
    QFont made = font;
    made.setBold(isBold);
    const double pixels = QFontInfo(font).pixelSize() * factor;
    if (pixels < kPixelsMin || font.pointSizeF() <= 0)
        made.setPixelSize(std::max(kPixelsMin, static_cast<int>(std::lround(pixels))));
    else
        made.setPointSizeF(font.pointSizeF() * factor);
    return made;
}

std::vector<MachineLine> MachineWords::notes(const MachinePicture &machine)
{
    std::vector<MachineLine> made;
    if (machine.isMaintained && machine.state != u"maintenance")
        made.push_back({tr("maintenance"), Tone::Off, u"pause"_s, 6});
    if (machine.role == u"witness" || machine.role == u"standby")
        made.push_back(
            {roleWord(machine.role), Tone::Muted, machine.role, MachineLine::kRoleWeight});
    for (const control::DriverRow &driver : machine.drivers) {
        if (driver.copy) {
            made.push_back({ServiceWords::dataRole({}, driver), Tone::Accent, u"clock"_s, 7});
            continue;
        }
        if (driver.name != machine.replicatedDriver || !driver.healthy || !driver.isUp()
            || machine.dataRole.isEmpty()) {
            made.push_back(driverLine(driver, tr("unhealthy")));
            continue;
        }
        const QString text = ServiceWords::dataRole(machine.dataRole, driver);
        const bool isBehind = machine.isLagging || machine.alarm == u"replica-not-streaming";
        made.push_back(isBehind ? MachineLine{text, Tone::Warning, u"warning"_s, 7}
                                : MachineLine{text, Tone::Good, u"check"_s, 5});
    }
    if (const QString since = ServiceWords::downSince(machine.downSince); !since.isEmpty())
        made.push_back({since, Tone::Bad, {}, 8});
    if (machine.isUnhealthy && machine.drivers.empty())
        made.push_back({tr("a driver is unhealthy"), Tone::Bad, u"cross"_s, 7});
    if (!machine.alarm.isEmpty())
        made.push_back({machine.alarm, Tone::Warning, u"warning"_s, 6});
    if (!machine.trouble.isEmpty())
        made.push_back({machine.trouble, Tone::Bad, {}, 2});
    if (machine.isSelf)
        made.push_back({tr("this monitor"), Tone::Muted, u"eye"_s, MachineLine::kSelfWeight});
    return made;
}

std::optional<MachineLine> MachineWords::state(const MachinePicture &machine)
{
    // The notes say since when a machine is unreachable.
    if (machine.state == u"follower" || !machine.downSince.isEmpty())
        return std::nullopt;
    return MachineLine{
        stateWord(machine.state), toneOfState(machine.state), iconOfState(machine.state), 8};
}

QString MachineWords::spoken(const MachinePicture &machine)
{
    QStringList parts{machine.id, roleWord(machine.role)};
    // The notes say since when a machine is unreachable.
    if (machine.downSince.isEmpty())
        parts << stateWord(machine.state);
    if (machine.isMaster)
        parts << (machine.isActive ? tr("master") : tr("master, not active yet"));
    for (const MachineLine &line : notes(machine)) {
        if (line.weight != MachineLine::kSelfWeight && line.text != parts.at(1))
            parts << line.text;
    }
    if (machine.isSelf)
        parts << tr("this monitor is connected to it");
    return parts.join(u", "_s);
}

} // namespace clustd::monitor
