#include "control/output.h"

#include "control/control_api.h"

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

} // namespace

void withhold(Output &output)
{
    if (output && !output->isEmpty())
        output.reset();
}

void addOutput(QCborMap &map, const Output &output)
{
    if (!output)
        map[kOutputKey] = QCborValue(nullptr);
    else if (!output->isEmpty())
        map[kOutputKey] = *output;
}

Output outputOf(const QCborMap &map)
{
    const QCborValue value = map.value(kOutputKey);
    return value.isNull() ? Output() : value.toString();
}

ClusterStatus withholdOutput(ClusterStatus status)
{
    for (AlarmRow &alarm : status.alarms)
        withhold(alarm.output);
    for (NodeRow &node : status.nodes) {
        for (DriverRow &driver : node.drivers)
            withhold(driver.output);
    }
    return status;
}

EventEntry withholdOutput(EventEntry entry)
{
    if (entry.detail.contains(kOutputKey))
        entry.detail[kOutputKey] = QCborValue(nullptr);
    return entry;
}

QString withOutput(const QString &said, const Output &output)
{
    if (!output)
        return said + u" (output is shown to admins only)"_s;
    return output->isEmpty() ? said : u"%1 (output: %2)"_s.arg(said, *output);
}

} // namespace clustd::control
