#include "drivers/exec/replicated_driver.h"

#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

ReplicatedDriver::ReplicatedDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : PromotableDriver(std::move(config), std::move(scope), parent)
    , m_followRetryTimer(this)
    , m_lastWriterTermFile(this->scope(), this->config().name, u"followed"_s)
    , m_lastWriterTerm(m_lastWriterTermFile.readAll().toULongLong())
{
    m_followRetryTimer.setSingleShot(true);
    connect(&m_followRetryTimer, &QTimer::timeout, this, &ReplicatedDriver::followCurrentMaster);
}

void ReplicatedDriver::start(const Activation &activation, Done done)
{
    // The term is stored before the promotion, because the service accepts writes from then on.
    const bool isNewTenure = activation.isOfMaster() && activation.token != Term{}
        && activation.token != m_lastWriterTerm;
    if (const Result<void> stored = isNewTenure ? writeTermFile(activation.token) : Result<void>();
        !stored) {
        reportLater(done, Outcome::failed(stored.error().text()));
        return;
    }
    m_activation = activation;
    m_isStartOrStopRunning = true;
    m_followedMasterHost.clear();
    PromotableDriver::start(
        activation, [this, activation, isNewTenure, done](const Outcome &outcome) {
            m_isStartOrStopRunning = false;
            if (isNewTenure && outcome.isOk)
                m_lastWriterTerm = activation.token;
            else if (isNewTenure) // A failed promotion must not make the data outrank other
                                  // replicas.
                m_isTermFileOutdated = !writeTermFile(m_lastWriterTerm);
            done(outcome);
            followCurrentMaster();
        });
}

void ReplicatedDriver::stop(const Activation &activation, Done done)
{
    m_isStartOrStopRunning = true;
    PromotableDriver::stop(activation, [this, done](const Outcome &outcome) {
        m_isStartOrStopRunning = false;
        done(outcome);
    });
}

void ReplicatedDriver::fence(
    const Activation &activation, Duration within, Duration killWithin, Done done)
{
    m_isStartOrStopRunning = true;
    PromotableDriver::fence(activation, within, killWithin, [this, done](const Outcome &outcome) {
        m_isStartOrStopRunning = false;
        done(outcome);
    });
}

void ReplicatedDriver::take(const DriverOrder &command)
{
    if (const auto *topology = std::get_if<Topology>(&command))
        setTopology(*topology);
}

void ReplicatedDriver::setTopology(const Topology &topology)
{
    m_topology = topology;
    followCurrentMaster();
}

/// Makes the service a replica of the current master. Does nothing if this machine is master, the
/// service is not up, or it already follows that master.
void ReplicatedDriver::followCurrentMaster()
{
    const bool isReplica = isStarted() && !m_activation.isOfMaster()
        && m_topology.master != scope().node && !m_topology.host.isEmpty();
    if (!isReplica || m_isStartOrStopRunning)
        return;
    if (m_followedMasterHost == m_topology.host) {
        // The service already replicates from this master. Store the master's term anyway, because
        // the master may have been re-elected and now write under a higher term.
        storeTermOfLastDataWriter(m_topology.fencingToken);
        return;
    }
    if (isCheckOrDemotionRunning()) {
        // Try again shortly, because a check is running and commands must not overlap.
        m_followRetryTimer.start(50ms);
        return;
    }
    // The master's term may be stored only once the service follows that master. Writing the
    // current term again shows beforehand whether the file can be written.
    if (m_topology.fencingToken != m_lastWriterTerm) {
        if (const Result<void> stored = writeTermFile(m_lastWriterTerm); !stored)
            return retryFollowing(stored.error().text());
    }
    demoteInBackground(m_activation, [this, to = m_topology](const Outcome &outcome) {
        if (!outcome.isOk)
            return retryFollowing(u"cannot replicate from %1: %2"_s.arg(to.master, outcome.why));
        m_followedMasterHost = to.host;
        m_followRetryTimer.start(0ms);
        storeTermOfLastDataWriter(to.fencingToken);
        qCInfo(lcDrivers).noquote() << u"%1: replicates from %2"_s.arg(config().name, to.master);
    });
}

void ReplicatedDriver::retryFollowing(const QString &reason)
{
    qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(config().name, reason);
    m_followRetryTimer.start(1s);
}

/// Without a `position` command, no election uses the term, so a failure is only logged.
Result<void> ReplicatedDriver::writeTermFile(Term token)
{
    const QByteArray text = QByteArray::number(token.value());
    if (!own().position.isEmpty())
        return m_lastWriterTermFile.write(text);
    m_lastWriterTermFile.writeOrWarn(text);
    return {};
}

void ReplicatedDriver::storeTermOfLastDataWriter(Term token)
{
    if (token == Term{} || (token == m_lastWriterTerm && !m_isTermFileOutdated))
        return;
    m_lastWriterTerm = token;
    const Result<void> stored = writeTermFile(token);
    m_isTermFileOutdated = !stored;
    if (!stored)
        retryFollowing(stored.error().text());
}

void ReplicatedDriver::readData(const DataRead &then)
{
    if (own().position.isEmpty())
        return;
    // The running command may have read the position before this request, so another one follows.
    if (m_positionCommand) {
        m_queuedPositionRequest = then;
        return;
    }
    m_positionCommandOutput.clear();
    m_positionCommand = new CommandRun(this);
    m_positionCommand->start(
        spec(own().position, "position", m_activation, config().timeouts.check), u"position"_s,
        {config().timeouts.check, Duration::zero(), kKillWithin},
        [this, then](const Outcome &outcome) {
            std::exchange(m_positionCommand, nullptr)->deleteLater();
            bool isNumber = false;
            const quint64 offset = m_positionCommandOutput.trimmed().toULongLong(&isNumber);
            if (const DataRead queued = std::exchange(m_queuedPositionRequest, {}))
                QTimer::singleShot(0, this, [this, queued] { readData(queued); });
            if (outcome.isOk && isNumber) {
                m_lastReplicaState = DataCopy{m_lastWriterTerm, offset, true};
                m_lastReplicaState->isReplicating
                    = m_activation.isOfMaster() || !m_followedMasterHost.isEmpty();
                then(*m_lastReplicaState);
                return;
            }
            qCWarning(lcDrivers).noquote() << u"%1: position: %2"_s.arg(config().name,
                outcome.isOk ? u"'%1' is not a number"_s.arg(m_positionCommandOutput)
                             : outcome.why);
            // The `position` command failed. Without an earlier position or a known writer of the
            // data, this machine may have no data at all, so report nothing. This is the case at
            // the cluster's first start (rule D8).
            if (!m_lastReplicaState && m_lastWriterTerm == Term{})
                return;
            // Report the last known position, and mark the replica as inconsistent. This machine
            // then uses the position when it votes, but does not become a candidate.
            DataCopy last = m_lastReplicaState.value_or(DataCopy{m_lastWriterTerm});
            last.isWhole = false;
            then(last);
        });
    if (OutputReader *output = m_positionCommand->output())
        connect(output, &OutputReader::line, this,
            [this](const QString &line) { m_positionCommandOutput = line; });
}

void ReplicatedDriver::complete(ChildSpec &spec, const char * /*action*/, Duration /*within*/) const
{
    if (m_topology.master.isEmpty())
        return;
    spec.environment = withEnvironment(spec.environment,
        {"CLUSTD_MASTER=" + m_topology.master.toUtf8(),
            "CLUSTD_MASTER_HOST=" + m_topology.host.toUtf8()});
}

} // namespace clustd::drivers
