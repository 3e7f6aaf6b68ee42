#include "drivers/postgresql/files/commit_mark.h"

#include <QList>

#include <algorithm>

namespace clustd::drivers {

namespace {

QByteArray markedPositionText(quint64 position, const WriteHistory::Entry &tenure)
{
    WriteHistory history;
    history.add(tenure);
    return QByteArray::number(position) + ' ' + history.toText().toLatin1();
}

/// Returns how far the local data hold the WAL of @p tenure up to @p position. A restored backup or
/// an accepted loss may have removed that tenure or its end.
quint64 findHeldLsn(const DiscardInputs &data, const WriteHistory::Entry &tenure, quint64 position)
{
    return data.localHistory.findTenureEndLsn(
        tenure, std::min(position, data.localEndLsn.value_or(position)));
}

/// Judges the loss of commits of @p tenure. The first master that was elected after them has lost
/// them. Consent to any other election was given for another loss.
DiscardVerdict judgeConsent(const WriteHistory::Entry &tenure, const WriteHistory &master)
{
    const auto successor = master.findFirstEntryAfter(tenure.masterTerm);
    if (successor && successor->isLossAccepted)
        return DiscardVerdict::LossAccepted;
    return successor && successor->id == 0 ? DiscardVerdict::ConsentUnknown
                                           : DiscardVerdict::CommitsMissing;
}

DiscardVerdict judgeSynchronousCommits(const CommitMark &mark, const DiscardInputs &data)
{
    const quint64 held = findHeldLsn(data, mark.tenure, mark.acknowledgedLsn);
    if (held <= data.masterHistory.findTenureEndLsn(mark.tenure, held))
        return DiscardVerdict::NoCommitLost;
    return data.masterHistory.mayHaveDropped(mark.tenure.masterTerm)
        ? DiscardVerdict::HistoryTooOld
        : judgeConsent(mark.tenure, data.masterHistory);
}

DiscardVerdict judgeAsynchronousCommits(const CommitMark &mark, const DiscardInputs &data)
{
    const quint64 held = findHeldLsn(data, mark.agedTenure, mark.agedLsn);
    const quint64 shared = data.localHistory.findDivergenceLsn(data.masterHistory, held);
    const bool isExcessive = held > shared && held - shared > data.lagBytesMax;
    return isExcessive && !data.masterHistory.mayHaveDropped(mark.agedTenure.masterTerm)
        ? judgeConsent(mark.agedTenure, data.masterHistory)
        : DiscardVerdict::NoCommitLost;
}

} // namespace

std::optional<CommitMark> CommitMark::fromText(const QByteArray &text)
{
    const QList<QByteArray> fields = text.trimmed().split(' ');
    bool isNumber = false;
    bool isPosition = false;
    const CommitMark mark{.clusterNumber = fields.value(0).toULongLong(&isNumber),
        .systemId = QString::fromLatin1(fields.value(1)),
        .acknowledgedLsn = fields.value(2).toULongLong(&isPosition),
        .tenure = WriteHistory::fromText(QString::fromLatin1(fields.value(3))).lastEntry(),
        .formerClusterNumber = fields.value(4).toULongLong(),
        .agedLsn = fields.value(5).toULongLong(),
        .agedTenure = WriteHistory::fromText(QString::fromLatin1(fields.value(6))).lastEntry()};
    const bool isComplete = mark.acknowledgedLsn == 0 || mark.tenure.masterTerm != Term{};
    return isNumber && isPosition && isComplete ? std::optional(mark) : std::nullopt;
}

QByteArray CommitMark::toText() const
{
    QByteArray text = QByteArray::number(clusterNumber) + ' ' + systemId.toLatin1() + ' '
        + markedPositionText(acknowledgedLsn, tenure);
    if (formerClusterNumber != 0 || agedLsn != 0)
        text += ' ' + QByteArray::number(formerClusterNumber);
    if (agedLsn != 0)
        text += ' ' + markedPositionText(agedLsn, agedTenure);
    return text + '\n';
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
    return std::max(judgeSynchronousCommits(mark, data), judgeAsynchronousCommits(mark, data));
}

} // namespace clustd::drivers
