#include "drivers/postgresql/commit_mark.h"

#include <QList>

#include <algorithm>

namespace clustd::drivers {

std::optional<CommitMark> CommitMark::fromText(const QByteArray &text)
{
    const QList<QByteArray> fields = text.trimmed().split(' ');
    bool isNumber = false;
    bool isPosition = false;
    const CommitMark mark{.clusterNumber = fields.value(0).toULongLong(&isNumber),
        .systemId = QString::fromLatin1(fields.value(1)),
        .acknowledgedLsn = fields.value(2).toULongLong(&isPosition),
        .tenure = WriteHistory::fromText(QString::fromLatin1(fields.value(3))).lastEntry(),
        .formerClusterNumber = fields.value(4).toULongLong()};
    const bool isComplete = mark.acknowledgedLsn == 0 || mark.tenure.masterTerm != Term{};
    return isNumber && isPosition && isComplete ? std::optional(mark) : std::nullopt;
}

QByteArray CommitMark::toText() const
{
    WriteHistory history;
    history.add(tenure);
    return QByteArray::number(clusterNumber) + ' ' + systemId.toLatin1() + ' '
        + QByteArray::number(acknowledgedLsn) + ' ' + history.toText().toLatin1()
        + (formerClusterNumber == 0 ? QByteArray() : ' ' + QByteArray::number(formerClusterNumber))
        + '\n';
}

DiscardVerdict judgeDiscard(
    const CommitMark &mark, const DiscardInputs &data, quint64 clusterNumber)
{
    // The mark says nothing about another database, such as a new one after a major upgrade.
    if (mark.systemId != data.localSystemId)
        return DiscardVerdict::NoCommitLost;
    if (mark.clusterNumber != 0 && mark.clusterNumber != clusterNumber)
        return DiscardVerdict::OtherCluster;
    if (mark.formerClusterNumber != 0 && mark.formerClusterNumber == clusterNumber)
        return DiscardVerdict::OtherCluster;

    // Only commits that are still in the local data count. A restored backup or an accepted loss
    // may have removed the mark's tenure or its end.
    const quint64 limit
        = std::min(mark.acknowledgedLsn, data.localEndLsn.value_or(mark.acknowledgedLsn));
    const quint64 held = data.localHistory.findTenureEndLsn(mark.tenure, limit);
    if (held <= data.masterHistory.findTenureEndLsn(mark.tenure, limit))
        return DiscardVerdict::NoCommitLost;
    if (data.masterHistory.mayHaveDropped(mark.tenure.masterTerm))
        return DiscardVerdict::HistoryTooOld;

    // The first master that was elected after the commits has lost them. Consent to any other
    // election was given for another loss.
    const auto successor = data.masterHistory.findFirstEntryAfter(mark.tenure.masterTerm);
    if (successor && successor->isLossAccepted)
        return DiscardVerdict::LossAccepted;
    return successor && successor->id == 0 ? DiscardVerdict::ConsentUnknown
                                           : DiscardVerdict::CommitsMissing;
}

} // namespace clustd::drivers
