#include "runner/service_control.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/chain/fence_plan_of.h"
#include "drivers/check_only/check_settings.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/driver_factory.h"
#include "guard/watchdog.h"
#include "util/log_categories.h"
#include "util/priority.h"
#include "util/threads.h"

#include <algorithm>
#include <utility>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;
using namespace mastership;
using election::ServiceCommand;

namespace {

/// Returns the drivers that this machine starts and stops.
std::vector<drivers::DriverConfig> driversHere(
    const std::vector<drivers::DriverConfig> &drivers, bool isWitness)
{
    return isWitness ? std::vector<drivers::DriverConfig>() : drivers::withoutChecks(drivers);
}

QString secondCopyAlarmsIn(const std::vector<control::DriverRow> &rows)
{
    QString texts;
    for (const control::DriverRow &row : rows) {
        if (const auto alarm = row.alarms.find(u"second-copy"_s); alarm != row.alarms.end())
            texts += alarm->second.text();
    }
    return texts;
}

QString doingOf(ServiceCommand::Kind kind)
{
    switch (kind) {
    case ServiceCommand::Kind::Start:
        return u"start the drivers"_s;
    case ServiceCommand::Kind::Reassert:
        return u"announce and check the drivers again"_s;
    case ServiceCommand::Kind::Stop:
        return u"stop the drivers"_s;
    case ServiceCommand::Kind::Fence:
        return u"stop the drivers by force"_s;
    case ServiceCommand::Kind::Suspend:
        return u"suspend the drivers"_s;
    case ServiceCommand::Kind::Resume:
        return u"resume the drivers"_s;
    }
    return {};
}

} // namespace

ServiceControl::ServiceControl(const config::Config &config, GuardPort &guard, bool advise,
    const Clock &clock, QObject *parent)
    : Services(parent)
    , m_config(config)
    , m_isWitness(config.cluster.role == election::MachineRole::Witness)
    , m_scope(config::scopeOf(config))
    , m_guard(guard)
    , m_advise(advise)
    , m_clock(clock)
    , m_chain(new drivers::MachineDrivers(
          drivers::makeDrivers(driversHere(config.drivers, m_isWitness), m_scope), clock))
    , m_examination(driversHere(config.drivers, m_isWitness), m_scope,
          [device = config.watchdog.toStdString()] {
              return QString::fromStdString(guard::watchdogTrouble({.device = device}));
          })
{
    noteSecrets(config.cluster);
    m_config.drivers = driversHere(config.drivers, m_isWitness);
    using drivers::MachineDrivers;
    m_thread.setObjectName(u"drivers"_s);
    // Without a driver it does not know its machine, which those of a reload are told.
    if (m_config.drivers.empty())
        m_chain->reconfigure({}, m_scope);
    m_chain->moveToThread(&m_thread);
    connect(&m_thread, &QThread::started, m_chain, &raiseThreadPriority);
    connect(&m_thread, &QThread::finished, m_chain, &QObject::deleteLater);
    // Direct: the thread object lives where the destructor waits for it, so a queued call would
    // never come.
    connect(m_chain, &MachineDrivers::shutDown, &m_thread, &QThread::quit, Qt::DirectConnection);

    // In the chain's thread, where it is known whether a stop had been ordered when this was said.
    connect(
        m_chain, &MachineDrivers::said, m_chain,
        [this](const drivers::News &news) {
            const bool isOfStop
                = drivers::newsOf<ServiceEnded>(news) || drivers::newsOf<ServiceNotStopped>(news);
            if (!isOfStop || m_isStopOrdered)
                QMetaObject::invokeMethod(
                    this, [this, news] { onNews(news); }, Qt::QueuedConnection);
        },
        Qt::DirectConnection);
    connect(&m_examination, &drivers::MachineExamination::examined, this,
        [this](const control::AlarmMessage &lacks) {
            say(MachineExamined{
                lacks.fact.toStdString(), lacks.remedy.toStdString(), lacks.driversAsStd()});
            reportFinishedPreflight();
        });
    connect(&m_examination, &drivers::MachineExamination::freshExamined, this,
        [this](const QString &lacks) { Q_EMIT said(drivers::FreshExamined{lacks}); });
    connect(m_chain, &MachineDrivers::fencePlanChanged, this,
        [this](Term token, const guard::FencePlan &plan, quint64 number) {
            if (m_token == token) {
                m_plans.push_back(number);
                givePlan(token, plan);
            } else {
                notePlanHeld(number);
            }
        });
    connect(m_chain, &MachineDrivers::stopUnderWay, this, [this](Term token) {
        if (m_token == token && m_isPlanGiven)
            m_guard.sayStopUnderWay(token);
    });
    connect(&m_guard, &GuardPort::planHeld, this, &ServiceControl::onPlanHeld);
    connect(&m_guard, &GuardPort::planRefused, this, [this](const QString &why) {
        if (!m_plans.empty())
            m_plans.pop_front();
        endSuspension(drivers::Suspension::End::Kill);
        refuseStart(why);
    });
    m_startTimer.setSingleShot(true);
    m_startTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_startTimer, &QTimer::timeout, this,
        [this] { refuseStart(u"the guard did not answer in time"_s); });
    connect(&m_guard, &GuardPort::silenceChanged, this,
        [this](bool isSilent) { say(GuardSilenceChanged{isSilent}); });
    connect(&m_guard, &GuardPort::lost, this, [this] { say(GuardLost{}); });
    connect(&m_checks, &drivers::CheckThread::ran, this,
        [this](const drivers::CheckRan &result) { Q_EMIT said(result); });
    m_checks.setChecks(drivers::checksAmong(config.drivers, m_isWitness), m_scope);
    m_rows = m_chain->rows();
    startThread(m_thread);
}

ServiceControl::~ServiceControl()
{
    m_gate.step(GateEvent::Stop);
    endSuspension(drivers::Suspension::End::Kill);
    // Ends its thread when everything has stopped; each stop is bounded by its own timeout.
    QMetaObject::invokeMethod(m_chain, &drivers::MachineDrivers::shutdown, Qt::QueuedConnection);
    m_thread.wait();
}

void ServiceControl::onNews(const drivers::News &news)
{
    if (const auto *ended = drivers::newsOf<ServiceEnded>(news))
        return onStopped(ended->token);
    if (const auto *finished = drivers::newsOf<drivers::PreflightFinished>(news)) {
        m_finishedPreflight = *finished;
        return reportFinishedPreflight();
    }
    if (const auto *known = drivers::newsOf<drivers::Rows>(news)) {
        // The unit may have gained a part that has no gate yet.
        if (const QString alarms = secondCopyAlarmsIn(known->rows);
            !alarms.isEmpty() && alarms != secondCopyAlarmsIn(m_rows))
            m_gate.updateDropIns();
        m_rows = known->rows;
    }
    if (const auto *change = drivers::newsOf<drivers::SuspendableChanged>(news))
        m_guard.setSuspendable(change->isSuspendable);
    if (drivers::newsOf<drivers::SuspensionFailed>(news)) {
        m_isTenureEnding = true;
        m_gate.step(GateEvent::Stop);
        endSuspension(drivers::Suspension::End::Kill);
    }
    if (const auto *started = drivers::newsOf<ServiceStarted>(news))
        m_hasStarted = m_token == started->token;
    // The unit may have been edited in a way that its gate does not suit.
    if (const auto *failure = drivers::newsOf<DriverFailed>(news); failure && !failure->hadStarted)
        m_gate.updateDropIns();
    Q_EMIT said(news);
}

void ServiceControl::reportFinishedPreflight()
{
    if (m_finishedPreflight && m_examination.hasResult())
        Q_EMIT said(*std::exchange(m_finishedPreflight, std::nullopt));
}

Instant ServiceControl::servingUntil() const
{
    const bool isServing = m_token && m_hasStarted && !m_isTenureEnding && !m_suspended;
    return isServing ? m_deadline - m_config.timing.fence : Instant{};
}

void ServiceControl::onStopped(Term token)
{
    if (m_token == token) {
        m_token.reset();
        m_examination.setServing(false);
        m_gate.step(GateEvent::Stopped);
        m_guard.sayStopped(token);
    }
    say(ServiceEnded{token});
}

void ServiceControl::noteRole(election::MachineRole role)
{
    m_isWitness = m_isWitness && role != election::MachineRole::Voter;
}

void ServiceControl::noteSecrets(const config::Cluster &cluster)
{
    m_secrets = {cluster.previousSecrets.begin(), cluster.previousSecrets.end()};
    m_secrets.prepend(cluster.secret);
}

void ServiceControl::takeOver()
{
    QMetaObject::invokeMethod(m_chain, &drivers::MachineDrivers::takeOver, Qt::QueuedConnection);
}

void ServiceControl::cleanUp()
{
    if (m_advise) {
        QMetaObject::invokeMethod(
            this,
            [this] {
                say(CleanUpEnded{true, {}});
            },
            Qt::QueuedConnection);
        return;
    }
    m_gate.step(GateEvent::TakeBack);
    QMetaObject::invokeMethod(m_chain, &drivers::MachineDrivers::cleanUp, Qt::QueuedConnection);
}

drivers::Activation ServiceControl::activation(
    const ServiceCommand &command, const Masters &masters) const
{
    drivers::Activation activation;
    activation.token = command.token;
    activation.node = QString::fromStdString(m_config.cluster.id.value());
    activation.master = masters.present;
    activation.previousMaster = masters.previous;
    activation.cluster = m_config.cluster.name;
    activation.reason = QString::fromStdString(command.reason);
    activation.deadline = command.deadline;
    activation.isLossAccepted = command.isLossAccepted;
    activation.lease = m_lease;
    activation.outageTolerance = m_config.timing.toleratedStall(true);
    return activation;
}

void ServiceControl::carryOut(const ServiceCommand &command, const Masters &masters)
{
    using Kind = ServiceCommand::Kind;
    using drivers::MachineDrivers;
    const Term token = command.token;
    if (command.kind == Kind::Start)
        m_hasStarted = m_isTenureEnding = false;
    else if ((command.kind == Kind::Stop || command.kind == Kind::Fence) && m_token == token)
        m_isTenureEnding = true;
    if (m_advise) {
        qCInfo(lcDrivers).noquote()
            << u"advise: %1 -> would %2 in term %3"_s
                   .arg(QString::fromStdString(command.reason), doingOf(command.kind))
                   .arg(token.value());
        if (command.kind == Kind::Start) {
            m_token = token;
            m_deadline = command.deadline;
            m_hasStarted = true;
            QMetaObject::invokeMethod(
                this, [this, token] { say(ServiceStarted{token}); }, Qt::QueuedConnection);
        } else if (command.kind == Kind::Stop || command.kind == Kind::Fence) {
            QMetaObject::invokeMethod(
                this, [this, token] { onStopped(token); }, Qt::QueuedConnection);
        }
        return;
    }
    switch (command.kind) {
    case Kind::Start:
        start(activation(command, masters));
        break;
    case Kind::Reassert:
        QMetaObject::invokeMethod(m_chain, &MachineDrivers::reassert, Qt::QueuedConnection);
        break;
    case Kind::Suspend:
        suspend(token);
        break;
    case Kind::Resume:
        resume(command);
        break;
    case Kind::Stop:
    case Kind::Fence:
        if (m_token <= token) // The chain ignores the stop of an earlier tenure too.
            m_gate.step(GateEvent::Stop);
        endSuspension(drivers::Suspension::End::Kill);
        m_start.reset();
        m_startTimer.stop();
        m_stop = command;
        stop(command);
        break;
    }
}

void ServiceControl::stop(const ServiceCommand &command)
{
    QMetaObject::invokeMethod(
        m_chain,
        [this, token = command.token, reason = QString::fromStdString(command.reason),
            initiator = command.isAutomatic ? drivers::StopInitiator::Cluster
                                            : drivers::StopInitiator::Operator,
            byForce = command.kind == ServiceCommand::Kind::Fence] {
            m_isStopOrdered = true;
            if (byForce)
                m_chain->fence(token, reason, m_config.timing.fence);
            else
                m_chain->stop(token, reason, initiator);
        },
        Qt::QueuedConnection);
}

/// G1, M2: the guard has plan and deadline before anything starts.
void ServiceControl::start(const drivers::Activation &activation)
{
    m_token = activation.token;
    m_examination.setServing(true);
    m_deadline = activation.deadline;
    m_lease = std::make_shared<drivers::LeaseEnd>(m_deadline);
    m_start = activation;
    m_start->lease = m_lease;
    m_isPlanGiven = false;
    m_startTimer.start(drivers::timerSpan(m_deadline - m_config.timing.fence - m_clock.now()));
    QMetaObject::invokeMethod(
        m_chain,
        [this, activation] {
            const Result<guard::FencePlan> plan = m_chain->fencePlan(activation);
            QMetaObject::invokeMethod(
                this, [this, token = activation.token, plan] { onPlanMade(token, plan); },
                Qt::QueuedConnection);
        },
        Qt::QueuedConnection);
}

void ServiceControl::onPlanMade(Term token, const Result<guard::FencePlan> &plan)
{
    if (!m_start || m_start->token != token)
        return; // A stop has overtaken it.
    if (!plan)
        return refuseStart(plan.error().text());
    m_plans.push_back(0);
    givePlan(token, *plan);
}

void ServiceControl::onPlanHeld(Term token)
{
    if (!m_plans.empty()) {
        notePlanHeld(m_plans.front());
        m_plans.pop_front();
    }
    thawIfGuarded();
    // What is so late would have to stop at once: the timer gives it up.
    if (m_start && m_start->token == token && m_clock.now() < m_deadline - m_config.timing.fence)
        startDrivers();
}

void ServiceControl::startDrivers()
{
    m_gate.step(GateEvent::PlanHeld);
    m_startTimer.stop();
    QMetaObject::invokeMethod(
        m_chain,
        [this, activation = *std::exchange(m_start, std::nullopt)] {
            m_isStopOrdered = false;
            m_chain->activate(activation);
        },
        Qt::QueuedConnection);
}

void ServiceControl::refuseStart(const QString &why)
{
    m_startTimer.stop();
    m_start.reset();
    say(PlanRefused{why.toStdString()});
}

void ServiceControl::givePlan(Term token, const guard::FencePlan &plan)
{
    m_isPlanGiven = true;
    m_plan = plan;
    m_guard.givePlan(token, m_deadline, plan);
}

void ServiceControl::notePlanHeld(quint64 number)
{
    QMetaObject::invokeMethod(
        m_chain, [this, number] { m_chain->notePlanHeld(number); }, Qt::QueuedConnection);
}

Result<void> canReplace(const std::vector<drivers::DriverConfig> &old,
    const std::vector<drivers::DriverConfig> &fresh, const drivers::ProcessScope &scope)
{
    drivers::Activation any;
    any.token = Term{1};
    const Result<guard::FencePlan> plan
        = drivers::fencePlanOf(drivers::both(old, fresh), scope, any);
    return plan ? Result<void>() : fail(plan.error());
}

Result<void> ServiceControl::reconfigure(const std::vector<drivers::DriverConfig> &all)
{
    const std::vector<drivers::DriverConfig> drivers = driversHere(all, m_isWitness);
    m_config.drivers = drivers;
    m_examination.setDrivers(drivers);
    m_checks.setChecks(drivers::checksAmong(all, m_isWitness), m_scope);
    if (m_advise)
        return {};
    m_gate.reconfigure(drivers, [this](const StartGate::Drivers &startable) {
        QMetaObject::invokeMethod(
            m_chain, [this, startable] { m_chain->reconfigure(startable, m_scope); },
            Qt::QueuedConnection);
    });
    return {};
}

void ServiceControl::examineFresh(const std::vector<drivers::DriverConfig> &drivers)
{
    m_examination.examineFresh(drivers::withoutChecks(drivers));
}

void ServiceControl::tell(const drivers::DriverOrder &order)
{
    if (const auto *pause = std::get_if<drivers::Pause>(&order); pause && !pause->isOn)
        m_gate.step(GateEvent::TakeBack);
    if (const auto *request = std::get_if<drivers::AwaitPreflight>(&order)) {
        if (request->isRepeat)
            m_examination.repeat();
        if (m_advise) // The drivers get no duty, so they test nothing.
            return onNews(drivers::PreflightFinished{request->askedAt});
    }
    // In the chain's thread: a secret that a person chose is stretched first, which takes 0.1 s.
    QMetaObject::invokeMethod(
        m_chain,
        [this, order = order, secrets = m_secrets]() mutable {
            if (auto *topology = std::get_if<drivers::Topology>(&order))
                topology->password = m_password.derive(secrets, topology->keyId);
            m_chain->tell(order);
        },
        Qt::QueuedConnection);
}

void ServiceControl::moveDeadline(const election::DeadlineMoved &deadline)
{
    if (m_token != deadline.token)
        return;
    m_deadline = deadline.deadline;
    if (m_lease)
        m_lease->moveTo(m_deadline);
    // The guard keeps the deadline of a suspension until it is given the plan again.
    if (m_isPlanGiven && (!m_suspended || !m_suspended->isFrozen || m_suspended->isResuming))
        m_guard.moveDeadline(deadline.token, deadline.deadline);
    m_gate.step(GateEvent::Refresh);
    thawIfGuarded();
}

void ServiceControl::restart(const std::vector<std::string> &drivers)
{
    m_gate.step(GateEvent::Refresh);
    QStringList names;
    for (const std::string &driver : drivers)
        names += QString::fromStdString(driver);
    QMetaObject::invokeMethod(
        m_chain, [this, names] { m_chain->restart(names, u"restarted after a failure"_s); },
        Qt::QueuedConnection);
}

void ServiceControl::stopAgain()
{
    if (m_stop && m_stop->token == m_token)
        stop(*m_stop);
}

} // namespace clustd::runner
