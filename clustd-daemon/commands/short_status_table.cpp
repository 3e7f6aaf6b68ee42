#include "commands/short_status_table.h"

#include "control/machine_health.h"
#include "control/service_facts.h"
#include "control/status_text.h"
#include "control/text_table.h"
#include "util/duration_text.h"

#include <QUrl>

#include <algorithm>
#include <limits>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::DriverRow;
using control::MachineHealth;
using control::NodeRow;

namespace {

struct MachineTableLayout
{
    bool namesAllDrivers = true;
    bool hasAddresses = true;
    int nameWidthMax = std::numeric_limits<int>::max();
};

Line machineNameCell(const NodeRow &node, const ClusterStatus &status, int widthMax)
{
    QString name = node.name();
    if (name.size() > widthMax) {
        // Host names usually differ at their start or at their end.
        const int kept = widthMax - 3;
        name = name.first(kept - kept / 3) + u"..."_s + name.last(kept / 3);
    }
    return Line(name).add(node.id == status.self ? u" (this)"_s : QString(), Ink::Dim);
}

Line machineRoleCell(const NodeRow &node, const ClusterStatus &status)
{
    if (node.id == status.master || (status.hearsay && status.hearsay->master == node.id))
        return Line(u"master"_s, Ink::Strong);
    if (const QString role = control::committedRole(node, status); role != u"voter")
        return Line(role);
    return node.isReachable() ? Line(u"follower"_s) : Line(u"-"_s, Ink::Dim);
}

Line machineStateCell(const NodeRow &node, const control::Diagnosis &diagnosis)
{
    if (!node.isReachable())
        return Line(node.link == u"refused" ? u"refused"_s : u"unreachable"_s, Ink::Bad);
    if (node.state == u"suspended" || node.state == u"fencing")
        return Line(node.state, Ink::Bad);
    if (node.state != u"active" && node.state != u"follower")
        return Line(node.state, Ink::Warn);
    const MachineHealth health = control::healthOf(node, diagnosis);
    return Line(control::toText(health),
        health == MachineHealth::Healthy          ? Ink::Good
            : health <= MachineHealth::NotServing ? Ink::Bad
                                                  : Ink::Warn);
}

/// Returns what is remarkable about @p driver, or an empty line if it simply runs or is idle.
Line driverRemark(const DriverRow &driver, const NodeRow &node, const ClusterStatus &status,
    const control::Diagnosis &diagnosis)
{
    if (driver.copy || driver.drainingConnections)
        return Line(control::lagText(driver), Ink::Warn);
    if (driver.state == u"suspended")
        return Line(driver.state, Ink::Bad);
    if (!driver.healthy || driver.state == u"failed")
        return Line(driver.isUp() ? u"unhealthy"_s : u"failed"_s, Ink::Bad);
    if ((node.failedStarts + node.ignoredFailedStarts).contains(driver.name)
        && driver.state == u"stopped")
        return Line(u"last start failed"_s, Ink::Warn);
    const bool hasData = &driver == control::replicatedDriver(node) && driver.isUp();
    if (control::isUnready(driver, node, diagnosis))
        return Line(
            hasData ? control::dataRoleText(node) + u", not ready"_s : u"not ready"_s, Ink::Warn);
    if (driver.state == u"stopped" && node.state != u"active")
        return {};
    if (!driver.isUp())
        return Line(driver.state, Ink::Warn);
    if (!hasData)
        return {};
    const bool isDisconnected
        = std::ranges::any_of(status.alarms, [&node](const control::AlarmRow &alarm) {
              return alarm.node == node.id && alarm.code == u"replica-not-streaming";
          });
    if (isDisconnected && !node.lagging)
        return Line(u"replica, not streaming"_s, Ink::Warn);
    return Line(control::dataRoleText(node), node.lagging ? Ink::Warn : Ink::Plain);
}

Line machineDriversCell(const NodeRow &node, const ClusterStatus &status,
    const control::Diagnosis &diagnosis, const QDateTime &now, bool namesAll)
{
    if (const QString age = ageText(node.downSince, now); !node.isReachable() && !age.isEmpty())
        return Line(u"(last seen %1 ago)"_s.arg(age), Ink::Dim);
    Line cell;
    const auto add
        = [&cell](const Line &item) { cell.add(cell.width() > 0 ? u", "_s : QString()).add(item); };
    QStringList running;
    for (const DriverRow &driver : node.drivers) {
        if (const Line remark = driverRemark(driver, node, status, diagnosis); remark.width() > 0)
            add(Line(driver.name + u" ("_s).add(remark).add(u")"_s));
        else if (driver.isUp())
            running << driver.name;
    }
    constexpr int kShortListWidth = 12;
    const QString names = running.join(u", "_s);
    const QString count = (cell.width() > 0 ? u"%1 more"_s : u"%1 running"_s).arg(running.size());
    if (!running.isEmpty())
        add(Line(namesAll || names.size() <= kShortListWidth ? names : count));
    return cell.width() > 0 ? cell : Line(u"-"_s, Ink::Dim);
}

int widestLine(const std::vector<Line> &lines)
{
    return std::ranges::max_element(lines, {}, &Line::width)->width();
}

struct MachineTable
{
    std::vector<Line> rows;
    int lastColumnStart = 0;
};

MachineTable layOutMachines(const ClusterStatus &status, const control::Diagnosis &diagnosis,
    const QDateTime &now, const MachineTableLayout &layout)
{
    MachineTable table{std::vector<Line>(status.nodes.size() + 1), 0};
    const auto addColumn = [&](const QString &heading, const auto &cellOf) {
        if (const int width = widestLine(table.rows); width > 0) {
            table.lastColumnStart = width + 2;
            for (Line &row : table.rows)
                row.to(table.lastColumnStart);
        }
        table.rows.front().add(heading, Ink::Strong);
        for (std::size_t i = 0; i < status.nodes.size(); ++i)
            table.rows[i + 1].add(cellOf(status.nodes[i]));
    };
    addColumn(u"MACHINE"_s,
        [&](const NodeRow &node) { return machineNameCell(node, status, layout.nameWidthMax); });
    if (layout.hasAddresses)
        addColumn(u"ADDRESS"_s, [](const NodeRow &node) { return Line(QUrl(node.uri).host()); });
    addColumn(u"ROLE"_s, [&](const NodeRow &node) { return machineRoleCell(node, status); });
    addColumn(u"STATE"_s, [&](const NodeRow &node) { return machineStateCell(node, diagnosis); });
    addColumn(u"DRIVERS"_s, [&](const NodeRow &node) {
        return machineDriversCell(node, status, diagnosis, now, layout.namesAllDrivers);
    });
    return table;
}

bool hasDistinctNames(const ClusterStatus &status, int widthMax)
{
    QStringList names;
    for (const NodeRow &node : status.nodes)
        names << machineNameCell(node, {}, widthMax).plain();
    return names.removeDuplicates() == 0;
}

} // namespace

std::vector<Line> shortStatusTable(const ClusterStatus &status, const control::Diagnosis &diagnosis,
    const QDateTime &now, int columns)
{
    constexpr int kNameWidthMin = 16;
    constexpr int kNameWidthMax = 60;
    std::vector<MachineTableLayout> layouts{{}, {.namesAllDrivers = false}, {.hasAddresses = false},
        {.namesAllDrivers = false, .hasAddresses = false}};
    for (int width = kNameWidthMax; width >= kNameWidthMin && hasDistinctNames(status, width);
         width -= 4)
        layouts.push_back({false, false, width});

    MachineTable table;
    for (const MachineTableLayout &layout : layouts) {
        table = layOutMachines(status, diagnosis, now, layout);
        if (widestLine(table.rows) <= columns)
            return table.rows;
    }

    // The drivers are wrapped within their column or, if that is too narrow, below the row.
    constexpr int kDriversWidthMin = 16;
    const int start = table.lastColumnStart;
    std::vector<Line> lines;
    const auto add = [&lines, columns](const Line &line, int indent) {
        const std::vector<Line> rows = line.wrapped(columns, indent);
        lines.insert(lines.end(), rows.begin(), rows.end());
    };
    for (const Line &row : table.rows) {
        if (columns - start >= kDriversWidthMin) {
            add(row, start);
            continue;
        }
        add(row.mid(0, start), 2);
        const Line drivers = row.mid(start, row.width());
        if (&row != &table.rows.front() && drivers.plain() != u"-")
            add(Line(u"  "_s).add(drivers), 2);
    }
    return lines;
}

QString ageText(const QString &isoTime, const QDateTime &now)
{
    const QDateTime since = QDateTime::fromString(isoTime, Qt::ISODateWithMs);
    return since.isValid() && now.isValid()
        ? readableDuration(std::chrono::seconds(since.secsTo(now)))
        : QString();
}

} // namespace clustd::daemon
