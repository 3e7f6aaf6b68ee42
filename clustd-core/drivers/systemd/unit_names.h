#pragma once

#include <QString>
#include <QStringList>

#include <optional>

/// What follows from the name of a unit alone. The file may name an alias: what systemd itself
/// calls the unit, and where its processes are, only systemd knows (unit_state.h). Thread: any.
namespace clustd::drivers {

/// "nginx" is "nginx.service"; any other type is written out.
[[nodiscard]] QString fullUnitName(const QString &text);

struct NameFault
{
    QString what;
    QString remedy;
};
/// Why clustd cannot start and stop a unit of this full name, or nothing.
[[nodiscard]] std::optional<NameFault> unitNameFault(const QString &unit);

/// The unit, and the service that it starts by itself if it is a timer, a socket or a path: what
/// must be stopped so that nothing of it runs.
[[nodiscard]] QStringList unitsOf(const QString &unit);

/// What systemd itself calls a unit that is installed here under the name @p unit: "mysql.service"
/// may be "mariadb.service". Asks the file system alone.
[[nodiscard]] QString installedName(const QString &unit);

[[nodiscard]] bool isMountUnit(const QString &unit);
/// Returns "/srv/data" for "srv-data.mount", and an empty string for other types of unit.
[[nodiscard]] QString mountPointOfUnit(const QString &unit);

/// "/org/freedesktop/systemd1/unit/nginx_2eservice".
[[nodiscard]] QString unitObjectPath(const QString &unit);
/// "org.freedesktop.systemd1.Service": where the properties of its type are.
[[nodiscard]] QString unitInterface(const QString &unit);

/// "/system.slice/nginx.service": where systemd will make the control group of a unit in @p slice.
[[nodiscard]] QString controlGroupIn(const QString &slice, const QString &unit, bool isOfUser);

/// "clustd_nginx.service.slice": the unit of shutdown_order.h for @p unit.
[[nodiscard]] QString orderingSlice(const QString &unit);

} // namespace clustd::drivers
