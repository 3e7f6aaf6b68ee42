#include "config/unstated_risks.h"

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

yaml::Finding warningFor(const DriverRisk &found, const yaml::LineMap &lines)
{
    const QString path = u"drivers[%1]"_s.arg(found.index);
    return {lines.value(path), path, found.risk.what,
        u"in a running cluster, %1. A new cluster does not start until you %2"_s.arg(
            found.risk.safeSteps, found.risk.choice)};
}

} // namespace

std::vector<DriverRisk> unstatedRisks(const Config &config)
{
    // After a reload, a changed `last_resort` is stated, but is not in effect until a restart.
    const drivers::StatedChoices stated{
        .hasLastResort = config.statedLastResort == config.lastResort};
    std::vector<DriverRisk> risks;
    for (std::size_t i = 0; i < config.drivers.size(); ++i) {
        const drivers::DriverConfig &driver = config.drivers[i];
        if (const auto *type = dynamic_cast<const drivers::HasKnownRisks *>(driver.type)) {
            for (const drivers::UnstatedRisk &risk : type->unstatedRisks(driver, stated))
                risks.push_back({i, driver.name, risk});
        }
    }
    return risks;
}

QStringList idsOf(const std::vector<DriverRisk> &risks)
{
    QStringList ids;
    for (const DriverRisk &found : risks)
        ids += found.risk.id();
    return ids;
}

void warnOfUnstatedRisks(const Config &config, const yaml::LineMap &lines, yaml::Findings &findings)
{
    for (const DriverRisk &found : unstatedRisks(config)) {
        const yaml::Finding warning = warningFor(found, lines);
        if (!findings.isInDoubt(warning.key) && !findings.isInDoubt(found.risk.key))
            findings.warn(warning);
    }
}

void refuseUnstatedRisks(Loaded &loaded, const QStringList &existing)
{
    if (!loaded.config)
        return;
    for (const DriverRisk &found : unstatedRisks(*loaded.config)) {
        if (existing.contains(found.risk.id()))
            continue;
        yaml::Finding finding = warningFor(found, loaded.lines);
        loaded.findings.warnings.removeAll(finding);
        finding.remedy = found.risk.choice;
        loaded.findings.fault(finding);
    }
    if (!loaded.findings.faults.empty())
        loaded.config.reset();
}

} // namespace clustd::config
