#include "drivers/systemd/gated_unit.h"

#include "drivers/systemd/gate_drop_in.h"
#include "drivers/systemd/unit_names.h"

#include <QDBusArgument>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

bool hasStartGate(const UnitState &unit)
{
    const QVariant property = unit.properties().value(u"Conditions"_s);
    if (!property.canConvert<QDBusArgument>())
        return false;
    const auto conditions = property.value<QDBusArgument>();
    if (conditions.currentSignature() != u"a(sbbsi)")
        return false;
    conditions.beginArray();
    while (!conditions.atEnd()) {
        QString name;
        bool isOptional = false;
        bool isNegated = false;
        QString parameter;
        conditions.beginStructure();
        conditions >> name >> isOptional >> isNegated >> parameter;
        conditions.endStructure();
        if (!isOptional && !isNegated && parameter.endsWith(kStartPermitName))
            return true;
    }
    return false;
}

bool escapesStartGate(const UnitState &unit, const UnitState &dependency)
{
    const QString &name = dependency.unit();
    const QString file = dependency.text(u"FragmentPath"_s);
    if (dependency.text(u"LoadState"_s) != u"loaded" || file.isEmpty() || name == u"-.mount"
        || hasStartGate(dependency))
        return false;
    if ((dependency.list(u"PartOf"_s) + dependency.list(u"BindsTo"_s)).contains(unit.unit()))
        return true;
    // A target of the administrator stands for its workers.
    const bool doesWork = name.endsWith(u".service") || name.endsWith(u".timer")
        || isMountUnit(name) || (name.endsWith(u".target") && file.startsWith(u"/etc/"));
    return doesWork && std::ranges::none_of(pullersOf(dependency), [](const QString &puller) {
        return puller.endsWith(u".target");
    });
}

} // namespace clustd::drivers
