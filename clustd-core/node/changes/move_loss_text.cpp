#include "node/changes/move_loss_text.h"

#include "node/node_text.h"

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

QString joinLossNames(const std::optional<election::LossFindings::Names> &names)
{
    QStringList list;
    for (const std::string &name : names.value_or(election::LossFindings::Names()))
        list << QString::fromStdString(name);
    return list.join(u", "_s);
}

QString describeConsent(election::LossKinds kinds)
{
    QStringList keys;
    QStringList options;
    if (kinds.unloggedData) {
        keys << u"'accept_unlogged_loss: true'"_s;
        options << u"--accept-unlogged-loss"_s;
    }
    if (kinds.logicalSlots)
        keys << u"'accept_slot_loss: true'"_s;
    if (kinds.logicalSlots || kinds.failoverSlots)
        options << u"--accept-slot-loss"_s;
    QString once = u"To accept the loss once, use %1 with 'clustd switchover' or "
                   u"'clustd maintenance on'"_s.arg(options.join(u' '));
    if (keys.isEmpty())
        return once;
    return u"%1. To accept it always, add %2 to the postgresql driver, and run 'clustd apply'"_s
        .arg(once, keys.join(u" and "_s));
}

} // namespace

QString describeLosses(const election::LossVerdict &verdict, const drivers::LossesFound &report,
    const std::optional<NodeId> &successor)
{
    if (verdict.allowsMove())
        return {};
    if (verdict.isFinal()) {
        QStringList losses;
        if (verdict.lost.unloggedData)
            losses << u"empties unlogged tables and resets unlogged sequences, such as "_s
                    + joinLossNames(report.findings.unloggedData);
        if (verdict.lost.logicalSlots)
            losses << u"loses the logical slot "_s + joinLossNames(report.findings.logicalSlots);
        return u"a change of master %1. %2"_s.arg(losses.join(u", and "_s),
            describeConsent({verdict.lost.unloggedData, verdict.lost.logicalSlots}));
    }
    if (verdict.unchecked != election::LossKinds{})
        return u"it is unknown whether a change of master loses %1: %2. Remove that "
               u"obstacle. If the check needs more time, first move the service with "
               u"'clustd switchover --wait 5m'. %3"_s.arg(!verdict.unchecked.unloggedData
                       ? u"logical slots"_s
                       : report.findings.logicalSlots ? u"unlogged data"_s
                                                      : u"unlogged data or logical slots"_s,
                   report.isFinal ? report.obstacle : u"the check did not finish in time"_s,
                   describeConsent(verdict.unchecked));
    return u"%1 has no usable copy of the failover slot %2 yet. PostgreSQL completes the copy only "
           u"while a client reads the slot. Check that client and allow more time with "
           u"'clustd switchover --wait 5m'. %3"_s.arg(
               successor ? text(*successor) : u"the successor"_s,
               joinLossNames(verdict.missingSlots), describeConsent(verdict.lost));
}

} // namespace clustd::node
