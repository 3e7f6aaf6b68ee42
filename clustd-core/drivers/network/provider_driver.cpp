#include "drivers/network/provider_driver.h"

#include "control/client_outage.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/secret_file.h"
#include "util/clock.h"

#include <QDateTime>
#include <QFileInfo>

#include <algorithm>
#include <memory>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A follower looks this often for a changed secret, which takes no request.
constexpr std::chrono::seconds kSecretPollInterval{5};

QByteArray versionOfSecret(const QString &path)
{
    const QDateTime changedAt = QFileInfo(path).metadataChangeTime();
    return changedAt.isValid() ? QByteArray::number(changedAt.toMSecsSinceEpoch()) : QByteArray();
}

/// Returns a missing program or secret with its remedy, or an empty message.
control::AlarmMessage localProviderFault(const Driver &driver)
{
    const DriverConfig &config = driver.config();
    for (const Finding &finding : config.type->examine(config, driver.scope())) {
        if (finding.health == Health::Fault)
            return {finding.fact,
                finding.remedy.isEmpty() ? u"copy the master's file here"_s : finding.remedy};
    }
    return {};
}

} // namespace

ProviderDriver::ProviderDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : NetworkDriver(std::move(config), std::move(scope), parent)
    , m_accessTimer(this)
    , m_strandingTimer(this)
{
    connect(&m_accessTimer, &QTimer::timeout, this, &ProviderDriver::verifyIfDue);
    m_strandingTimer.setSingleShot(true);
    m_strandingTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_strandingTimer, &QTimer::timeout, this, &ProviderDriver::updateStranding);
}

void ProviderDriver::setDuty(const Duty &duty)
{
    m_duty = duty;
    m_schedule = {};
    setAccessFault({});
    if (m_verification)
        m_verification->cutShort();
    m_accessTimer.stop();
    if (duty.role == Duty::Role::Follower)
        m_accessTimer.start(
            timerSpan(std::min<Duration>(kSecretPollInterval, providerSettings().lookEvery)));
    m_isResultAwaited = m_isResultAwaited && duty.role != Duty::Role::Master;
    if (m_isResultAwaited && duty.role == Duty::Role::Follower)
        QTimer::singleShot(0, this, &ProviderDriver::verifyIfDue);
    m_isInTenure = m_isInTenure && duty.role == Duty::Role::Master;
    updateStranding();
}

bool ProviderDriver::isPreflightPending() const
{
    return m_isResultAwaited && !isSecretAbsent();
}

void ProviderDriver::repeatPreflight()
{
    m_isResultAwaited = true;
    setDuty(m_duty);
}

/// Returns true if the secret is on a mount that only the master has.
bool ProviderDriver::isSecretAbsent() const
{
    const QString path = SecretFile(providerSettings().secretFile).path();
    return std::ranges::any_of(m_duty.absentMounts,
        [&path](const QString &mount) { return path.startsWith(mount + u'/'); });
}

void ProviderDriver::verifyIfDue()
{
    const ProviderSettings settings = providerSettings();
    const QString path = SecretFile(settings.secretFile).path();
    if (m_duty.role != Duty::Role::Follower || m_verification || isToWait() || isSecretAbsent())
        return;
    const QByteArray version = versionOfSecret(path);
    if (!m_schedule.isDue(version, clusterNow()))
        return;
    if (const control::AlarmMessage fault = localProviderFault(*this); !fault.isEmpty()) {
        m_schedule = {};
        return recordAccess(fault);
    }
    // The task fails without a result if it is interrupted, or cannot send its request.
    const auto result = std::make_shared<std::optional<AccessResult>>();
    NetworkTask *task = begin(u"preflight"_s, {}, 2 * config().timeouts.check,
        [this, result, version, settings](const Outcome &outcome) {
            if (m_duty.role != Duty::Role::Follower)
                return;
            AccessResult access
                = result->value_or(AccessResult{AccessResult::Kind::Unavailable, outcome.why});
            if (access.kind != AccessResult::Kind::Granted) {
                access.why.prepend(u"it could not move the clients: "_s);
                access.remedy = access.kind == AccessResult::Kind::Refused
                    ? u"replace the secret here, or restore its permissions and then touch its file"_s
                    : u"check the provider's status, and the connection to it from this machine"_s;
            }
            m_schedule.record(access, version,
                AccessSchedule::intervalFor(settings.lookEvery, settings.machineCount),
                clusterNow());
            if (m_schedule.hasResult())
                recordAccess(m_schedule.fault());
        });
    m_verification = task;
    verifyAccess(*task, [task, result](const AccessResult &access) {
        *result = access;
        task->finish(Outcome::ok());
    });
}

void ProviderDriver::recordAccess(const control::AlarmMessage &fault)
{
    setAccessFault(fault);
    if (std::exchange(m_isResultAwaited, false))
        Q_EMIT rowChanged();
}

void ProviderDriver::setAccessFault(const control::AlarmMessage &fault)
{
    if (std::exchange(m_accessFault, fault) != fault)
        Q_EMIT alarmed(kCannotServeAlarm, fault);
}

void ProviderDriver::recordStart(const Activation &activation)
{
    m_isInTenure = true;
    const QString &previous = activation.previousMaster;
    if (!m_pointing && !previous.isEmpty() && previous != activation.node)
        m_pointing = Pointing::Elsewhere;
    updateStranding();
}

void ProviderDriver::recordPointing(Pointing pointing)
{
    // Once clients are stranded, only a read ends that, not another request to move them.
    if (pointing != Pointing::Unknown || !m_isStranded)
        m_pointing = pointing;
    updateStranding();
}

void ProviderDriver::updateStranding()
{
    const Instant now = clusterNow();
    const bool isWaiting = m_isInTenure && m_pointing != Pointing::Here;
    m_strandedSince = isWaiting ? std::min(m_strandedSince, now) : kNever;
    bool isStranded = false;
    if (isWaiting && m_pointing == Pointing::Elsewhere) {
        const Instant deadline = m_strandedSince
            + std::max<Duration>(control::kClientOutageDelay, providerSettings().moveTimeout);
        isStranded = now >= deadline;
        if (!isStranded)
            m_strandingTimer.start(timerSpan(deadline - now));
    }
    if (std::exchange(m_isStranded, isStranded) != isStranded)
        Q_EMIT alarmed(control::kPointsElsewhereAlarm,
            isStranded ? u"the provider does not send clients to this machine"_s : QString());
}

} // namespace clustd::drivers
