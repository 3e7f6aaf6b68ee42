#include "drivers/systemd/dependent_unit_watch.h"

#include "drivers/systemd/rules/decide.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A unit that is up and has a job is about to stop. A oneshot service works in the state "start".
bool isDoingWork(const UnitState &unit)
{
    return (unit.isUp() && unit.job().isEmpty()) || unit.text(u"SubState"_s) == u"start";
}

} // namespace

DependentUnitWatch::DependentUnitWatch(SystemdBus &bus, QObject *parent)
    : QObject(parent)
    , m_bus(bus)
{
}

void DependentUnitWatch::update(const QList<UnitState> &units, bool isPaused)
{
    Search search{.number = ++m_searches};
    for (const UnitState &unit : units) {
        search.seen += unit.unit();
        if (isPaused && isDoingWork(unit))
            search.running += unit.unit();
    }
    searchDependents(units, search);
}

void DependentUnitWatch::searchDependents(const QList<UnitState> &units, Search search)
{
    QStringList parts;
    QStringList names;
    for (const UnitState &unit : units) {
        parts += unit.list(u"ConsistsOf"_s);
        names += unit.list(u"RequiredBy"_s) + unit.list(u"BoundBy"_s);
    }
    names += parts;
    names.removeDuplicates();
    names.removeIf([&search](const QString &name) { return search.seen.contains(name); });
    if (names.isEmpty())
        return report(search.running);
    search.seen += names;
    askUnits(m_bus, names, false, unit_rules::kReplyTimeout,
        [this, parts, search](const std::optional<QList<UnitState>> &dependents) {
            if (!dependents || search.number != m_searches)
                return;
            Search next = search;
            QList<UnitState> partStates;
            for (const UnitState &unit : *dependents) {
                const QString &name = unit.unit();
                const bool isPart = parts.contains(name);
                // A service that requires the unit and has exited is only a wrapper.
                const bool isWrapper = !isPart && unit.text(u"SubState"_s) == u"exited";
                if ((name.endsWith(u".service") || name.endsWith(u".timer")) && isDoingWork(unit)
                    && !isWrapper)
                    next.running += name;
                if (isPart)
                    partStates += unit;
            }
            searchDependents(partStates, next);
        });
}

void DependentUnitWatch::report(QStringList running)
{
    running.sort();
    if (std::exchange(m_reported, running) == running)
        return;
    Q_EMIT alarmed(u"second-copy"_s,
        running.isEmpty()
            ? QString()
            : control::AlarmMessage{
                u"this machine is not master, but runs the service, a part of it, or a unit "
                u"that requires it: %1"_s.arg(running.join(u", "_s)),
                u"run 'systemctl stop %1'. If a unit may run on every machine, remove its "
                u"PartOf= or Requires= instead"_s.arg(running.join(u' '))});
}

} // namespace clustd::drivers
