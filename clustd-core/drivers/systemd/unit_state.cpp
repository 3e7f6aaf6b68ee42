#include "drivers/systemd/unit_state.h"

#include "drivers/processes/control_group.h"
#include "drivers/systemd/gated_unit.h"
#include "drivers/systemd/unit_names.h"

#include <QDBusArgument>
#include <QDBusObjectPath>

#include <algorithm>
#include <memory>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A property of the form (uo): number and path of a job, 0 for none.
QString jobOf(const QVariant &property)
{
    if (!property.canConvert<QDBusArgument>())
        return {};
    const auto argument = property.value<QDBusArgument>();
    if (argument.currentSignature() != u"(uo)")
        return {};
    uint number = 0;
    QDBusObjectPath path;
    argument.beginStructure();
    argument >> number >> path;
    argument.endStructure();
    return number == 0 ? QString() : path.path();
}

/// Returns the services that start @p unit and that it is a part of.
QStringList wrappersOf(const UnitState &unit)
{
    QStringList wrappers = unit.list(u"PartOf"_s) + unit.list(u"BindsTo"_s);
    wrappers.removeIf([starters = pullersOf(unit)](const QString &name) {
        return !name.endsWith(u".service") || !starters.contains(name);
    });
    return wrappers;
}

UnitFault enabledWrapperFault(const UnitState &wrapper, const QString &unit, bool isOfUser)
{
    QStringList started = wrapper.list(u"Wants"_s) + wrapper.list(u"Requires"_s);
    started.removeIf([](const QString &name) { return !name.endsWith(u".service"); });
    // Disabling NAME.service affects nothing else if it only starts this instance of NAME@.service.
    const bool isOnlyInstance = started == QStringList{unit}
        && unit.section(u'@', 0, 0) + u".service"_s == wrapper.unit();
    return {u"%1 is enabled, and starts %2 on non-masters too"_s.arg(wrapper.unit(), unit),
        u"run 'systemctl%1 disable %2' on every machine"_s.arg(
            isOfUser ? u" --user"_s : QString(), wrapper.unit()),
        isOnlyInstance && !isOfUser ? wrapper.unit() : QString()};
}

/// The answers that are still awaited; the last one hands all on.
struct Gathered
{
    QList<QVariantMap> properties;
    qsizetype awaited = 0;
    bool isWhole = true;
};

} // namespace

UnitState::UnitState(QString unit, QVariantMap properties)
    : m_unit(std::move(unit))
    , m_properties(std::move(properties))
    , m_job(jobOf(m_properties.value(u"Job"_s)))
{
}

QStringList UnitState::list(const QString &property) const
{
    const QVariant value = m_properties.value(property);
    if (!value.canConvert<QDBusArgument>())
        return value.toStringList();
    // Each command is a structure that begins with the program and its argument vector.
    const auto argument = value.value<QDBusArgument>();
    if (!argument.currentSignature().startsWith(u"a(sas"))
        return {};
    QStringList commands;
    argument.beginArray();
    while (!argument.atEnd()) {
        QString program;
        QStringList words;
        argument.beginStructure();
        argument >> program >> words;
        argument.endStructure();
        commands += (QStringList(program) + words.mid(1)).join(u' ');
    }
    argument.endArray();
    return commands;
}

bool UnitState::isUp() const
{
    const QString state = text(u"ActiveState"_s);
    return state == u"active" || state == u"reloading" || state == u"refreshing";
}

bool UnitState::isDown() const
{
    const QString state = text(u"ActiveState"_s);
    return state == u"inactive" || state == u"failed";
}

bool UnitState::isToBeRestarted() const
{
    return text(u"SubState"_s) == u"auto-restart";
}

bool UnitState::isCleaningUp() const
{
    return text(u"SubState"_s) == u"stop-post";
}

QString UnitState::phase() const
{
    return u"%1 (%2)"_s.arg(text(u"ActiveState"_s), text(u"SubState"_s));
}

QStringList UnitState::names() const
{
    const QString id = text(u"Id"_s);
    if (id.isEmpty())
        return {};
    const QStringList guessed = unitsOf(id);
    const QStringList triggered = m_properties.value(u"Triggers"_s).toStringList();
    return guessed.size() == 1 || triggered.isEmpty() ? guessed : QStringList(id) + triggered;
}

QByteArray UnitState::controlGroup(bool isOfUser) const
{
    const QString group = text(u"ControlGroup"_s);
    const QString slice = text(u"Slice"_s);
    if (group.isEmpty() && slice.isEmpty())
        return {};
    return controlGroupDirectory(
        group.isEmpty() ? controlGroupIn(slice, text(u"Id"_s), isOfUser) : group);
}

bool UnitState::remainsAfterExit() const
{
    return m_properties.value(u"RemainAfterExit"_s).toBool();
}

bool UnitState::hasFailedToStop() const
{
    const auto stamp = [this](const QString &name) {
        return m_properties.value(name + u"TimestampMonotonic"_s).toULongLong();
    };
    // One that did not even start has nothing to undo.
    return text(u"ActiveState"_s) == u"failed"
        && stamp(u"ActiveEnter"_s) >= stamp(u"InactiveExit"_s);
}

std::optional<Duration> UnitState::limit(const QString &property) const
{
    constexpr auto kMost = std::chrono::duration_cast<std::chrono::microseconds>(kEndless);
    const qulonglong us = m_properties.value(property).toULongLong();
    return us == 0 ? std::nullopt
                   : std::optional<Duration>(std::chrono::microseconds(
                       std::min(us, static_cast<qulonglong>(kMost.count()))));
}

void askUnits(SystemdBus &bus, const QStringList &units, bool isWhole, Duration within,
    const std::function<void(const std::optional<QList<UnitState>> &)> &then)
{
    const auto gathered = std::make_shared<Gathered>();
    gathered->properties.resize(units.size());
    gathered->awaited = units.size() * (isWhole ? 2 : 1);
    const auto take = [units, gathered, then](qsizetype i, const QDBusMessage &reply) {
        if (reply.type() == QDBusMessage::ReplyMessage)
            gathered->properties[i].insert(qdbus_cast<QVariantMap>(reply.arguments().value(0)));
        else
            gathered->isWhole = false;
        if (--gathered->awaited > 0)
            return;
        if (!gathered->isWhole) {
            then(std::nullopt);
            return;
        }
        QList<UnitState> states;
        for (qsizetype at = 0; at < units.size(); ++at)
            states += UnitState(units[at], gathered->properties[at]);
        then(states);
    };
    for (qsizetype i = 0; i < units.size(); ++i) {
        QStringList interfaces{u"org.freedesktop.systemd1.Unit"_s};
        if (isWhole)
            interfaces += unitInterface(units[i]);
        for (const QString &interface : std::as_const(interfaces))
            bus.call(unitObjectPath(units[i]), u"org.freedesktop.DBus.Properties"_s, u"GetAll"_s,
                {interface}, within, [take, i](const QDBusMessage &reply) { take(i, reply); });
    }
}

std::optional<UnitState> readUnit(SystemdBus &bus, const UnitState &known, Duration within)
{
    const QDBusMessage reply
        = bus.callAndWait(unitObjectPath(known.unit()), u"org.freedesktop.DBus.Properties"_s,
            u"GetAll"_s, {u"org.freedesktop.systemd1.Unit"_s}, within);
    if (reply.type() != QDBusMessage::ReplyMessage)
        return std::nullopt;
    QVariantMap properties = known.properties();
    properties.insert(qdbus_cast<QVariantMap>(reply.arguments().value(0)));
    return UnitState(known.unit(), properties);
}

QStringList pullersOf(const UnitState &unit)
{
    QStringList pullers;
    for (const QString &property : {u"TriggeredBy"_s, u"WantedBy"_s, u"RequiredBy"_s,
             u"RequisiteOf"_s, u"BoundBy"_s, u"UpheldBy"_s})
        pullers += unit.properties().value(property).toStringList();
    pullers.removeDuplicates();
    return pullers;
}

std::optional<UnitFault> unitFault(
    const UnitState &unit, const QList<UnitState> &pullers, const UnitUse &use)
{
    const QString name = unit.unit();
    const QString systemctl = use.isOfUser ? u"systemctl --user"_s : u"systemctl"_s;
    const QString load = unit.text(u"LoadState"_s);
    if (load == u"not-found")
        return UnitFault{u"this machine has no unit %1"_s.arg(name),
            u"install it, or correct `unit` ('%1 list-unit-files' shows all)"_s.arg(systemctl)};
    if (load == u"masked")
        return UnitFault{name + u" is masked"_s, u"'%1 unmask %2'"_s.arg(systemctl, name)};
    if (load != u"loaded")
        return UnitFault{u"systemd cannot read %1 (%2)"_s.arg(name, load),
            u"see what 'systemd-analyze verify %1' says"_s.arg(name)};
    if (use.runOn != RunOn::Master)
        return std::nullopt;
    // A generator's link from a wrapper makes a unit "enabled-runtime", and cannot be disabled.
    // What matters then is whether the wrapper is enabled.
    const QStringList wrappers = wrappersOf(unit);
    const QString fileState = unit.text(u"UnitFileState"_s);
    // The unit of an init script is always "generated". Its runlevel links make a target want it.
    const bool isEnabledScript = unit.text(u"SourcePath"_s).contains(u"/init.d/")
        && unit.list(u"WantedBy"_s).contains(u"multi-user.target");
    if (fileState == u"enabled" || isEnabledScript
        || (fileState == u"enabled-runtime" && wrappers.isEmpty())) {
        // Alias= of its file is undone too.
        const bool isAlias = use.unit != name
            && unit.properties().value(u"Names"_s).toStringList().contains(use.unit);
        return UnitFault{name + u" is enabled: systemd starts it at boot, even on a non-master"_s,
            u"run '%1 disable %2' on every machine"_s.arg(systemctl, name)
                + (isAlias ? u", and write 'unit: %1'"_s.arg(name) : QString()),
            isAlias || use.isOfUser ? QString() : name};
    }
    for (const UnitState &puller : pullers) {
        // What nobody starts pulls nothing in: the unit of another driver may need this one.
        const bool isEnabled = puller.text(u"UnitFileState"_s).startsWith(u"enabled");
        const bool isAtWork
            = !puller.unit().endsWith(u".service") && !(puller.isDown() && puller.job().isEmpty());
        if (!isEnabled && !isAtWork)
            continue;
        if (wrappers.contains(puller.unit()))
            return enabledWrapperFault(puller, name, use.isOfUser);
        const bool isTrigger
            = unit.properties().value(u"TriggeredBy"_s).toStringList().contains(puller.unit());
        const QString source = unit.text(u"SourcePath"_s); // Of a generator
        if (source.endsWith(u".container") || source.endsWith(u".pod"))
            return UnitFault{u"%1 starts %2 on non-masters too"_s.arg(puller.unit(), name),
                u"remove [Install] from %1 on every machine, then run 'systemctl daemon-reload'"_s
                    .arg(source)};
        return UnitFault{u"%1 starts %2 on non-masters too"_s.arg(puller.unit(), name),
            isTrigger ? u"run '%1 disable --now %2' on every machine, or write 'unit: %2'"_s.arg(
                systemctl, puller.unit())
                      : u"remove %1 from the dependencies of %2: see 'systemctl cat %2' and the "
                        u"directories %2.wants and %2.requires"_s.arg(name, puller.unit())};
    }
    return std::nullopt;
}

void examineUnits(SystemdBus &bus, const UnitUse &use, Duration within,
    const std::function<void(const UnitsExamined &)> &then)
{
    const auto judge = [=, &bus](const std::optional<QList<UnitState>> &asked) {
        if (!asked) {
            then({});
            return;
        }
        QStringList names;
        for (const UnitState &unit : *asked)
            names += pullersOf(unit);
        names.removeDuplicates();
        for (const UnitState &unit : *asked)
            names.removeAll(unit.unit());
        const auto finish = [=](const std::optional<QList<UnitState>> &pullers) {
            UnitsExamined result{*asked, std::nullopt};
            for (const UnitState &unit : *asked) {
                QList<UnitState> own = pullers.value_or(QList<UnitState>());
                own.removeIf([wanted = pullersOf(unit)](
                                 const UnitState &one) { return !wanted.contains(one.unit()); });
                const std::optional<UnitFault> fault = unitFault(unit, own, use);
                if (fault && unit.text(u"LoadState"_s) == u"loaded" && hasStartGate(unit))
                    result.gatedFaults.insert(unit.unit(), *fault);
                else if (!result.fault)
                    result.fault = fault;
            }
            then(result);
        };
        if (names.isEmpty())
            finish(QList<UnitState>());
        else
            askUnits(bus, names, false, within, finish);
    };
    askUnits(
        bus, {use.unit}, false, within, [=, &bus](const std::optional<QList<UnitState>> &asked) {
            const QStringList names = asked ? asked->first().names() : QStringList();
            if (asked)
                askUnits(bus, names.isEmpty() ? unitsOf(use.unit) : names, true, within, judge);
            else
                then({});
        });
}

} // namespace clustd::drivers
