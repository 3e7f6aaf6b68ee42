#include "provisioning/added_drivers.h"

#include "util/escaped_text.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

QStringList listAddedDrivers(const config::Config &proposed, const control::ClusterStatus &before)
{
    QStringList names;
    for (const drivers::DriverConfig &driver : proposed.drivers)
        names += driver.name;
    for (const control::NodeRow &node : before.nodes) {
        for (const control::DriverRow &row : node.drivers)
            names.removeAll(row.name);
    }
    return names;
}

AddedDriversReport judgeAddedDrivers(const QStringList &names, const control::ClusterStatus &status)
{
    AddedDriversReport report;
    for (const QString &name : names) {
        bool isDecided = false;
        bool isStarting = false;
        for (const control::NodeRow &node : status.nodes) {
            const control::DriverRow *row = findBy(node.drivers, &control::DriverRow::name, name);
            if (row == nullptr)
                continue;
            // A stopped driver has a detail only if it is held back or waits for a restart.
            const bool hasFailed
                = !row->healthy || (row->state == u"stopped" && !row->detail.isEmpty());
            const QString output = row->output.value_or(QString());
            if (hasFailed)
                report.failures += printable(
                    u"the new driver %1 has failed on %2: %3%4"_s.arg(name, node.id, row->detail,
                        output.isEmpty() ? QString() : u" (output: %1)"_s.arg(output)));
            isDecided = isDecided || row->isUp() || hasFailed;
            isStarting = isStarting || (row->state == u"starting" && !hasFailed);
        }
        if (!isDecided || isStarting)
            report.pending += name;
    }
    return report;
}

} // namespace clustd::provisioning
