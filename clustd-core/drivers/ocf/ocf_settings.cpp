#include "drivers/ocf/ocf_settings.h"

#include "util/words.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using yaml::Reading;
using yaml::Section;

namespace {

constexpr QStringView kParameterPrefix = u"OCF_RESKEY_";
constexpr QStringView kCheckLevel = u"OCF_CHECK_LEVEL";

Environment readParameters(const Section &parameters)
{
    Environment result;
    static const QRegularExpression form(u"^[A-Za-z_][A-Za-z0-9_-]*$"_s);
    for (const QString &name : parameters.keys()) {
        const std::optional<QString> value = parameters.text(name);
        if (!form.match(name).hasMatch())
            parameters.fault(name, u"is not a parameter name"_s, u"use letters, digits and '_'"_s);
        else if (value && name != kCheckLevel)
            result.emplace_back(kParameterPrefix.toString() + name, *value);
    }
    return result;
}

QString readCheckLevel(const Section &parameters)
{
    const QString key = kCheckLevel.toString();
    QString level = parameters.text(key).value_or(QString());
    static const QRegularExpression form(u"^[0-9]*$"_s);
    if (!form.match(level).hasMatch())
        parameters.fault(key, quoted(level) + u" is not a whole number"_s, u"use 0, 10 or 20"_s);
    return level;
}

Advice adviceOf(const OcfMetadata &metadata, bool isPromotable)
{
    Advice advice;
    const auto take = [&metadata](const QString &action, Duration &timeout) {
        const OcfMetadata::Action *told = metadata.action(action);
        if (told != nullptr && told->timeout && *told->timeout > Duration::zero())
            timeout = *told->timeout;
    };
    take(u"start"_s, advice.timeouts.start);
    take(u"stop"_s, advice.timeouts.stop);
    take(u"monitor"_s, advice.timeouts.check);
    if (isPromotable) {
        Duration promote{};
        Duration demote{};
        take(u"promote"_s, promote);
        take(u"demote"_s, demote);
        advice.timeouts.start = std::max(advice.timeouts.start, promote);
        advice.timeouts.stop = std::max(advice.timeouts.stop, demote);
    }
    const OcfMetadata::Action *monitor = metadata.action(u"monitor"_s);
    if (monitor != nullptr && monitor->interval && *monitor->interval > Duration::zero())
        advice.checkInterval = *monitor->interval;
    return advice;
}

/// `promotable`, and whether this agent works so without Pacemaker.
bool readPromotable(const Section &driver, const OcfAgent &agent)
{
    using Need = OcfAgent::Need;
    const QString key = u"promotable"_s;
    const bool isWanted
        = driver.choice<bool>(key, {{u"true"_s, true}, {u"false"_s, false}}).value_or(false);
    const Need need = agent.needOfPacemaker();
    if (need == Need::ToRun)
        driver.fault(u"agent"_s,
            u"%1 requires Pacemaker, which it queries for the other machines"_s.arg(agent.name()),
            u"use another type of driver for this service"_s);
    else if (isWanted && need == Need::ToBePromoted)
        driver.fault(key, u"%1 requires Pacemaker to be promoted"_s.arg(agent.name()),
            u"remove the key to run the agent only on the master"_s);
    if (isWanted && driver.has(u"run_on"_s))
        driver.fault(u"run_on"_s, u"cannot be combined with promotable, which runs everywhere"_s,
            u"remove one of the two"_s);
    return isWanted;
}

void checkPromotable(const Section &driver, const OcfSettings &own, const OcfMetadata &metadata)
{
    const QString key = u"promotable"_s;
    if (own.isPromotable && !metadata.canBePromoted())
        driver.fault(key, u"%1 does not support promote and demote"_s.arg(own.agent.name()),
            u"remove the key"_s);
    else if (!driver.has(key) && metadata.canBePromoted()
        && own.agent.needOfPacemaker() == OcfAgent::Need::Nothing)
        driver.warn(u"agent"_s,
            u"%1 can be promoted, but runs only on the master"_s.arg(own.agent.name()),
            u"add 'promotable: true' to start it on every machine and promote it on the master, or "
            u"'promotable: false' to silence this warning"_s);
}

} // namespace

std::vector<OcfParameterFault> parameterFaults(
    const OcfMetadata &metadata, const Environment &given)
{
    std::vector<OcfParameterFault> faults;
    QStringList names;
    for (const auto &[variable, value] : given) {
        const QString name = variable.mid(kParameterPrefix.size());
        names += name;
        const OcfMetadata::Parameter *known = metadata.parameter(name);
        const QString meant = nearestWord(name, metadata.parameterNames());
        bool isNumber = false;
        value.toLongLong(&isNumber);
        if (known == nullptr)
            names += meant; // Which is not missing, too.
        if (known == nullptr)
            faults.push_back({name, u"is not a parameter of this agent"_s,
                meant.isEmpty() ? u"valid parameters: "_s + metadata.parameterNames().join(u", "_s)
                                : u"did you mean '%1'?"_s.arg(meant)});
        else if (known->kind == u"integer" && !isNumber)
            faults.push_back({name, quoted(value) + u" is not a whole number"_s, u"use digits"_s});
    }
    for (const OcfMetadata::Parameter &known : metadata.parameters) {
        if (known.isRequired && !names.contains(known.name))
            faults.push_back({known.name, u"the required '%1' is missing"_s.arg(known.name),
                u"add it: %1"_s.arg(known.summary)});
    }
    return faults;
}

OcfSettings readOcf(const Section &driver, Reading &reading)
{
    OcfSettings own;
    const std::optional<QString> name = driver.text(u"agent"_s);
    if (!driver.has(u"agent"_s))
        driver.fault(u"agent"_s, u"is missing"_s,
            u"write ocf:PROVIDER:TYPE; 'clustd driver list-agents' shows those installed here"_s);
    if (!name)
        return own;
    const Result<OcfAgent> agent = OcfAgent::named(*name);
    if (!agent) {
        driver.fault(u"agent"_s, agent.error().what, agent.error().remedy);
        return own;
    }
    own.agent = *agent;
    const Section parameters
        = Section::ofAnyKeys(driver.find(u"parameters"_s), driver.path(u"parameters"_s), reading);
    own.isPromotable = readPromotable(driver, own.agent);
    own.acceptsStaleReplica
        = driver.choice<bool>(u"accept_stale_replica"_s, {{u"true"_s, true}, {u"false"_s, false}})
              .value_or(false);
    own.commands.env = own.agent.environment(driver.text(u"name"_s).value_or(own.agent.type));
    if (own.isPromotable) {
        const Environment added = promotableEnvironment();
        own.commands.env.insert(own.commands.env.end(), added.begin(), added.end());
    }
    own.parameters = readParameters(parameters);
    own.checkLevel = readCheckLevel(parameters);
    own.commands.env.insert(own.commands.env.end(), own.parameters.begin(), own.parameters.end());
    own.commands.start = {{own.agent.path(), u"start"_s}};
    own.commands.stop = {{own.agent.path(), u"stop"_s}};
    own.commands.check.command = {{own.agent.path(), u"monitor"_s}};

    if (const Result<void> there = own.agent.look(); !there) {
        // A machine that never becomes master, or where it comes later, can still vote.
        driver.warn(u"agent"_s, there.error().what + u", so its parameters are not checked"_s,
            there.error().remedy);
        return own;
    }
    const std::optional<OcfMetadata> metadata = findOcfMetadata(own.agent);
    if (!metadata)
        return own; // 'clustd doctor' asks the agent itself.
    for (const OcfParameterFault &fault : parameterFaults(*metadata, own.parameters)) {
        if (parameters.isInDoubt(fault.name))
            continue; // It is told of another fault already.
        if (parameters.has(fault.name))
            parameters.fault(fault.name, fault.what, fault.remedy);
        else
            driver.fault(u"parameters"_s, fault.what, fault.remedy);
    }
    checkPromotable(driver, own, *metadata);
    own.advice = adviceOf(*metadata, own.isPromotable);
    return own;
}

} // namespace clustd::drivers
