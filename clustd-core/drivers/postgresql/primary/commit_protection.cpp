#include "drivers/postgresql/primary/commit_protection.h"

#include "util/clock.h"
#include "util/log_categories.h"
#include "util/manual_path.h"

#include <algorithm>
#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kMarkPollInterval = 1s;
/// Only one in this many polls writes the file or connects to another machine.
constexpr quint64 kPollsPerMarkWrite = 4;
constexpr Duration kMarkQueryTimeout = 5s;
constexpr Duration kFinalMarkWriteTimeout = 250ms;

} // namespace

CommitProtection::CommitProtection(
    SqlSession &localSession, const ProcessScope &scope, QString driver, QObject *parent)
    : AlarmSource(parent)
    , m_localSession(localSession)
    , m_driverName(std::move(driver))
    , m_localMachine(scope.node)
    , m_file(scope, m_driverName, u"mark"_s)
    , m_masterQueryRunner(this)
    , m_pollTimer(this)
{
    if (const auto stored = CommitMark::fromText(m_file.readAll()))
        m_mark = *stored;
    else if (m_file.exists())
        qCWarning(lcDrivers).noquote()
            << u"%1: %2/%1.mark cannot be read -> continue without a commit mark"_s.arg(
                   m_driverName, scope.place);
    m_storedMark = m_mark;
    connect(&m_pollTimer, &QTimer::timeout, this, &CommitProtection::poll);
    m_pollTimer.start(kMarkPollInterval);
}

CommitProtection::~CommitProtection()
{
    blockSignals(true); // The owner is already partly destroyed.
    collectWriteResult(kFinalMarkWriteTimeout);
    startWriteIfChanged();
    collectWriteResult(kFinalMarkWriteTimeout);
}

void CommitProtection::setTopology(const Topology &topology)
{
    m_topology = topology;
    // A cluster's number is settled during its first tenure.
    if (m_trackedTenure && !m_hasAdoptedClusterNumber)
        adoptClusterNumber();
}

void CommitProtection::adoptClusterNumber()
{
    if (m_topology.fencingToken != m_trackedTenure->masterTerm)
        return;
    m_hasAdoptedClusterNumber = m_topology.clusterNumber != 0;
    if (m_mark.clusterNumber == m_topology.clusterNumber)
        return;
    m_mark.formerClusterNumber = m_hasAdoptedClusterNumber ? 0 : m_mark.clusterNumber;
    m_mark.clusterNumber = m_topology.clusterNumber;
    startWriteIfChanged();
}

void CommitProtection::trackAsPrimary(const QString &systemId, const WriteHistory::Entry &tenure,
    std::function<bool()> isCommittingAlone)
{
    startTracking(systemId, tenure);
    m_isCommittingAlone = std::move(isCommittingAlone);
}

void CommitProtection::trackAsReplica(
    const QString &systemId, const WriteHistory::Entry &tenure, const ChildSpec &psqlToMaster)
{
    startTracking(systemId, tenure);
    m_psqlToMaster = psqlToMaster;
}

void CommitProtection::startTracking(const QString &systemId, const WriteHistory::Entry &tenure)
{
    stopTracking();
    m_trackedTenure = tenure;
    if (m_mark.systemId != systemId)
        m_mark = {.systemId = systemId};
    m_hasAdoptedClusterNumber = false;
    adoptClusterNumber();
    reportHold({});
}

void CommitProtection::stopTracking()
{
    m_trackedTenure.reset();
    m_isCommittingAlone = nullptr;
    m_psqlToMaster.reset();
    m_receivedLsn = 0;
    m_agedCommits = {};
    m_masterQueryRunner.cancel();
}

void CommitProtection::poll()
{
    const bool isWriteDue = ++m_pollCount % kPollsPerMarkWrite == 0;
    collectWriteResult(0ms);
    if (isWriteDue || (m_storedMark && m_storedMark->clusterNumber != m_mark.clusterNumber))
        startWriteIfChanged();
    if (!m_trackedTenure)
        return;
    if (!m_psqlToMaster)
        queryLocalPrimary();
    else if (isWriteDue)
        queryRemotePrimary();
}

void CommitProtection::queryLocalPrimary()
{
    m_localSession.runQuery(CommitAcknowledgements::query(), kMarkQueryTimeout,
        [this, askedAt = clusterNow()](const Result<CommitAcknowledgements> &acknowledgements) {
            if (acknowledgements)
                advanceMark(*acknowledgements, askedAt);
        });
}

/// A replica cannot tell from its own WAL what was acknowledged: a commit may need other replicas
/// too, and WAL may arrive after the primary has died.
void CommitProtection::queryRemotePrimary()
{
    const quint64 covered = m_mark.tenure.isSameTenure(*m_trackedTenure)
        ? m_mark.acknowledgedLsn
        : m_trackedTenure->startLsn;
    const bool isMarkBehind
        = m_isSynchronous ? m_receivedLsn > covered : m_agedCommits.needsSample(m_receivedLsn);
    if (!isMarkBehind || m_masterQueryRunner.isRunning())
        return;
    const Query<CommitAcknowledgements> query = CommitAcknowledgements::query();
    m_masterQueryRunner.start(
        *m_psqlToMaster, u"psql"_s, kMarkQueryTimeout,
        [this, parse = query.parse, askedAt = clusterNow()](const Result<QStringList> &lines) {
            // The server's warnings may precede the row.
            if (const auto acknowledgements
                = lines && !lines->isEmpty() ? parse({lines->constLast()}) : std::nullopt) {
                advanceMark(*acknowledgements, askedAt);
                startWriteIfChanged();
            }
        },
        query.sql.toUtf8());
}

void CommitProtection::advanceMark(const CommitAcknowledgements &acknowledgements, Instant askedAt)
{
    if (!m_trackedTenure || !m_trackedTenure->isSameTenure(acknowledgements.tenure))
        return;
    if (!m_isSynchronous) {
        // The end of a page may lie inside a record, or in the padding after a WAL switch.
        if (acknowledgements.primaryFlushedLsn % acknowledgements.walPageBytes == 0)
            return;
        const quint64 aged
            = m_agedCommits.record({acknowledgements.primaryFlushedLsn,
                                       acknowledgements.snapshotHash, askedAt, clusterNow()},
                std::chrono::milliseconds(m_topology.lossWindowMs));
        if (aged != 0) {
            m_mark.agedTenure = *m_trackedTenure;
            m_mark.agedLsn = aged;
        }
        return;
    }
    const quint64 end
        = acknowledgements.findAcknowledgedRecordEnd(m_isCommittingAlone && m_isCommittingAlone());
    if (end <= (m_mark.tenure.isSameTenure(*m_trackedTenure) ? m_mark.acknowledgedLsn : 0))
        return;
    m_mark.tenure = *m_trackedTenure;
    m_mark.acknowledgedLsn = end;
}

void CommitProtection::startWriteIfChanged()
{
    if (m_pendingWrite.valid() || m_storedMark == m_mark)
        return;
    // The thread is detached, because a hung disk must not block the driver or its destruction.
    std::packaged_task<Result<void>()> write([file = m_file, text = m_mark.toText()] {
        sigset_t all;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
        return file.write(text);
    });
    m_pendingWrite = write.get_future();
    try {
        std::thread(std::move(write)).detach();
        m_storedMark = m_mark;
    } catch (const std::system_error &) { // A later poll tries again.
        m_pendingWrite = {};
    }
}

void CommitProtection::collectWriteResult(Duration timeout)
{
    if (!m_pendingWrite.valid() || m_pendingWrite.wait_for(timeout) != std::future_status::ready)
        return;
    const Result<void> written = m_pendingWrite.get();
    QString text;
    if (!written) {
        m_storedMark.reset();
        text = u"the record of acknowledged commits is out of date: "_s + written.error().text();
    }
    reportAlarm(u"commit-mark-unsaved"_s, text);
}

bool CommitProtection::checkDiscard(const DiscardInputs &data)
{
    stopTracking();
    const Term lastTerm = m_mark.newestTenure().term;
    const QString missing
        = u"the primary on %1 lacks commits that were acknowledged up to term %2, and %3 has them"_s
              .arg(m_topology.master, QString::number(lastTerm.value()), m_localMachine);
    QString reason;
    switch (judgeDiscard(m_mark, data, m_topology.clusterNumber)) {
    case DiscardVerdict::NoCommitLost:
        break;
    case DiscardVerdict::LossAccepted:
        qCWarning(lcDrivers).noquote()
            << u"%1: %2; an operator has accepted the loss -> discard those commits"_s.arg(
                   m_driverName, missing);
        break;
    case DiscardVerdict::ConsentUnknown:
        qCWarning(lcDrivers).noquote()
            << u"%1: %2; an earlier release of clustd, which does not record --accept-loss, has"
               u" been master since -> discard those commits"_s.arg(m_driverName, missing);
        break;
    case DiscardVerdict::CommitsMissing:
        reason = missing;
        break;
    case DiscardVerdict::HistoryTooOld:
        reason = u"%1 has missed so many changes of master that clustd cannot verify that the "
                 u"primary on %2 has its commits"_s.arg(m_localMachine, m_topology.master);
        break;
    case DiscardVerdict::OtherCluster:
        reason = u"the database on %1 was written in another cluster, and may have commits that "
                 u"the primary on %2 lacks"_s.arg(m_localMachine, m_topology.master);
        break;
    }
    reportHold(reason);
    return reason.isEmpty();
}

void CommitProtection::recordConsent()
{
    stopTracking();
    m_mark = {};
    reportHold({});
}

void CommitProtection::reportHold(const QString &reason)
{
    const control::AlarmMessage text = reason.isEmpty()
        ? QString()
        : control::AlarmMessage{
            u"%1 -> clustd leaves the data on %2 untouched. That machine does not "
            u"replicate, so commits that need it wait"_s.arg(reason, m_localMachine),
            withManualPath(
                u"save both databases, then choose one. To lose the commits that only %2 has, "
                u"run 'clustd switchover --to %1 --accept-loss'. To lose those that only %1 "
                u"has, run 'clustd rebuild %1'. See 'The primary lacks commits' in "
                u"/usr/share/doc/clustd/TROUBLESHOOTING.md"_s)
                .arg(m_localMachine, m_topology.master)};
    reportAlarm(u"commits-missing"_s, text);
}

} // namespace clustd::drivers
