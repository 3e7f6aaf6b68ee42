#include "control/maintenance_reasons.h"

#include "control/request_limits.h"

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using election::MaintenanceKind;

namespace {
constexpr QStringView kWholeHostMark = u"(whole host)";
} // namespace

MaintenanceKind kindOfReason(const QString &reason)
{
    if (reason.startsWith(u"rolling-update ("))
        return reason == u"rolling-update (stopped)" ? MaintenanceKind::StoppedUpdate
                                                     : MaintenanceKind::Update;
    return reason.endsWith(kWholeHostMark) ? MaintenanceKind::Host
        : reason == u"reporting"           ? MaintenanceKind::Reporting
        : reason == u"leaving"             ? MaintenanceKind::Leaving
                                           : MaintenanceKind::Plain;
}

MaintenanceKind turnKindOfReason(const QString &reason)
{
    const MaintenanceKind kind = kindOfReason(reason);
    return isTurn(kind) ? kind : MaintenanceKind::Host;
}

QString markAsWholeHost(const QString &reason)
{
    if (isTurn(kindOfReason(reason)))
        return reason;
    const QString kept = reason.left(kReasonLengthMax - kWholeHostMark.size() - 1);
    return u"%1 %2"_s.arg(kept, kWholeHostMark).trimmed();
}

} // namespace clustd::control
