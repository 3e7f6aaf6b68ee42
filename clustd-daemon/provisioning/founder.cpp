#include "provisioning/founder.h"

#include "drivers/chain/former_run.h"
#include "provisioning/membership.h"

#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns nothing if earlier events are missing from the event log.
std::optional<int> countLoggedConnections(const config::Config &config)
{
    QFile log(config.log.journal);
    if (!log.open(QIODevice::ReadOnly) || log.size() == 0) {
        const bool hasRun
            = !runner::readStateFile(config.stateDir, drivers::kRunRecordName).isEmpty();
        return hasRun ? std::nullopt : std::optional(0);
    }
    int count = 0;
    for (qint64 seq = 1; !log.atEnd(); ++seq) {
        const QJsonObject entry = QJsonDocument::fromJson(log.readLine()).object();
        if (entry[u"seq"_s].toInteger() != seq)
            return std::nullopt;
        count += entry[u"event"_s] == u"link-up"_s ? 1 : 0;
    }
    return count;
}

} // namespace

Result<void> recordFounder(const config::Config &config)
{
    const std::optional<int> count = countLoggedConnections(config);
    return writeStateFile(
        config, kFounderFileName, count ? QByteArray::number(*count) : QByteArray());
}

bool isFounderWithoutPeers(const config::Config &config)
{
    bool isRecorded = false;
    const int before = runner::readStateFile(config.stateDir, kFounderFileName).toInt(&isRecorded);
    // A commitment without a vote belongs to a member that has lost its state file, unless
    // the daemon has set that file aside.
    const election::Commitment commitment = readCommitmentFile(config);
    const bool wasSetAside = commitment.formerTerm != Term{} && !commitment.hasLeft;
    const bool hasNoOtherVoter = storedState(config)
        ? isOnlyVoter(config)
        : wasSetAside || commitment == election::Commitment();
    return isRecorded && hasNoOtherVoter && countLoggedConnections(config) == before;
}

} // namespace clustd::provisioning
