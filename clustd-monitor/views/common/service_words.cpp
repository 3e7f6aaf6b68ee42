#include "common/service_words.h"

#include "common/theme.h"
#include "control/service_facts.h"

#include <QDateTime>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

QString ServiceWords::addresses(const control::ClusterStatus &status)
{
    constexpr qsizetype kListedMax = 3;
    if (status.virtualIps.isEmpty())
        return {};
    QString list = status.virtualIps.mid(0, kListedMax).join(u", "_s);
    if (status.virtualIps.size() > kListedMax)
        list += u" (+%1)"_s.arg(status.virtualIps.size() - kListedMax);
    return printable(status.master && status.active
            ? tr("virtual IP %1 on %2").arg(list, *status.master)
            : tr("virtual IP %1").arg(list));
}

QString ServiceWords::replication(const control::ClusterStatus &status)
{
    if (status.replication == u"asynchronous")
        return tr("asynchronous replication");
    if (status.replication != u"synchronous")
        return printable(status.replication);
    return status.active && !status.synchronous ? tr("synchronous replication (not in effect yet)")
                                                : tr("synchronous replication");
}

QString ServiceWords::dataRole(const QString &role, const control::DriverRow &driver)
{
    if (driver.copy) {
        const std::optional<int> percent = control::percentCopied(*driver.copy);
        return percent ? tr("copying the data: %1 %").arg(*percent) : tr("copying the data");
    }
    if (role != u"replica")
        return role == u"primary" ? tr("primary") : printable(role);
    return driver.lagBytes ? tr("replica, %1 MB behind").arg(*driver.lagBytes / (1 << 20))
                           : tr("replica");
}

QString ServiceWords::downSince(const QString &isoTime)
{
    const QDateTime time = QDateTime::fromString(isoTime, Qt::ISODateWithMs);
    if (!time.isValid())
        return {};
    const QString precise
        = timeWords(time.toMSecsSinceEpoch(), QDateTime::currentMSecsSinceEpoch());
    return tr("unreachable since %1").arg(precise.section(u'.', 0, 0));
}

QString ServiceWords::health(control::MachineHealth health)
{
    switch (health) {
    case control::MachineHealth::Unknown:
        break;
    case control::MachineHealth::Unhealthy:
        return tr("unhealthy");
    case control::MachineHealth::NotServing:
        return tr("not serving");
    case control::MachineHealth::Joining:
        return tr("joining");
    case control::MachineHealth::Lagging:
        return tr("lagging");
    case control::MachineHealth::Warning:
        return tr("warning");
    case control::MachineHealth::Healthy:
        return tr("healthy");
    }
    return {};
}

QString ServiceWords::machine(const control::NodeRow &node)
{
    const control::DriverRow *driver = control::replicatedDriver(node);
    return driver ? dataRole(node.dataRole, *driver) : downSince(node.downSince);
}

} // namespace clustd::monitor
