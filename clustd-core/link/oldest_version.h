#pragma once

#include <QString>
#include <QVersionNumber>

/// The oldest version of clustd that can be in one cluster with this one. Thread: any.
namespace clustd::link {

/// @param software ends with the version, as in "clustd 0.9.0" or "0.9.0"
/// @return false if @p software names no version
[[nodiscard]] inline bool isTooOld(const QString &software)
{
    const QVersionNumber version = QVersionNumber::fromString(software.section(u' ', -1));
    return !version.isNull() && version < QVersionNumber(0, 10);
}

/// The remedy of the alarm `version`.
[[nodiscard]] inline QString upgradeRemedy()
{
    return QStringLiteral("upgrade the older machine; a version before 0.10.0 must first be "
                          "upgraded to 0.10.0, on all machines that run it");
}

} // namespace clustd::link
