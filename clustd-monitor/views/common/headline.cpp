#include "common/headline.h"

#include "model/short_names.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::Verdict;

namespace {

/// The first one that does not work; those after it wait for it.
QString culpritOf(const control::NodeRow &node)
{
    const auto is = [&node](auto wanted) {
        return std::find_if(node.drivers.begin(), node.drivers.end(), wanted);
    };
    auto culprit = is([](const control::DriverRow &driver) { return !driver.healthy; });
    if (culprit == node.drivers.end())
        culprit = is([](const control::DriverRow &driver) { return !driver.isUp(); });
    return culprit == node.drivers.end() ? QString() : printable(culprit->name);
}

} // namespace

Headline Headline::of(const ClusterStatus &status)
{
    const auto name
        = [&status](const QString &id) { return printable(withShortNames(id, status)); };
    const QString masterId
        = status.hearsay ? status.hearsay->master : status.master.value_or(QString());
    const QString master = name(masterId);
    const control::NodeRow *node = findBy(status.nodes, &control::NodeRow::id, status.master);
    const QString downSince = status.outage ? status.outage->since : QString();
    if (control::isSuspended(status))
        return {Tone::Bad, tr("Suspended"), tr("%1 waits for a majority").arg(master), downSince};
    switch (control::verdictOf(status)) {
    case Verdict::NoMaster:
        if (status.master)
            return {Tone::Bad, tr("%1 lost").arg(master),
                control::hasQuorum(status) ? tr("electing …") : tr("no majority")};
        if (control::isCutOff(status))
            return {Tone::Bad, tr("No master seen"), tr("no majority"), status.since};
        return {Tone::Bad, tr("No master"),
            control::hasQuorum(status) ? tr("electing …") : tr("no majority"),
            status.outage ? downSince : status.since};
    case Verdict::NoQuorum:
        return {Tone::Bad, tr("No quorum"), tr("%1 was master").arg(master)};
    case Verdict::NotServed: {
        const control::OutageRow outage
            = status.outage.value_or(control::OutageRow{{}, 0, masterId, {}});
        if (outage.failedOn.isEmpty())
            return {Tone::Bad, tr("Not served"), tr("starting on %1").arg(master), downSince};
        const bool isHere = outage.failedOn == masterId;
        QString culprit = printable(outage.driver);
        if (culprit.isEmpty())
            culprit = isHere && node ? culpritOf(*node) : QString();
        if (culprit.isEmpty())
            culprit = tr("the service");
        return {Tone::Bad, tr("Not served"),
            isHere
                ? tr("%1 fails on %2").arg(culprit, master)
                : tr("%1 failed on %2, starting on %3").arg(culprit, name(outage.failedOn), master),
            downSince};
    }
    case Verdict::Starting:
        return control::isStopping(status)
            ? Headline{Tone::Warning, tr("Stopping on %1").arg(master), {}, downSince}
            : Headline{Tone::Warning, tr("Starting on %1").arg(master), {}, status.since};
    case Verdict::Paused:
        return {Tone::Warning, tr("Paused: nobody takes over"), tr("%1 is master").arg(master),
            status.since, true};
    case Verdict::Ok:
    case Verdict::Degraded:
        break;
    }
    if (status.hearsay)
        return {Tone::Warning, tr("%1 is master").arg(master),
            tr("according to %1").arg(name(status.hearsay->saidBy))};
    return {Tone::Text, tr("%1 is master").arg(master), {}, status.since};
}

Headline Headline::ofOld(const ClusterStatus &status, qint64 ageMs)
{
    const QString age = spanWords(ageMs / 1000 * 1000);
    return {Tone::Muted,
        status.master
            ? tr("%1 was master %2 ago").arg(printable(withShortNames(*status.master, status)), age)
            : tr("No answer for %1").arg(age),
        {}};
}

Margin Margin::of(const ClusterStatus &status)
{
    const Verdict verdict = control::verdictOf(status);
    if (status.election == u"naive" || (verdict != Verdict::Ok && verdict != Verdict::Degraded))
        return {};
    if (status.canLose == 0)
        return {Tone::Warning, tr("can lose no more machines")};
    return {Tone::Text,
        status.canLose == 1 ? tr("can lose 1 more machine")
                            : tr("can lose %1 more machines").arg(status.canLose)};
}

} // namespace clustd::monitor
