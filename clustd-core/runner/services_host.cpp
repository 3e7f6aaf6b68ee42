#include "runner/services_host.h"

#include "election/incarnation_memory.h"
#include "util/clock.h"
#include "util/log_categories.h"
#include "util/words.h"

#include <algorithm>
#include <span>
#include <utility>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;
using mastership::Services;
using Kind = election::ServiceCommand::Kind;

namespace {
const QString kStrangeMaster = u"unlisted-master"_s;
constexpr qsizetype kReasonMax = 1000;
} // namespace

ServicesHost::ServicesHost(Services &services, DaemonLine &line, std::optional<Duration> lease,
    FindDrivers latestDrivers, FindDrivers freshDrivers)
    : m_services(services)
    , m_line(line)
    , m_lease(lease)
    , m_latestDrivers(std::move(latestDrivers))
    , m_freshDrivers(std::move(freshDrivers))
{
    listenToServices();
    connect(&line, &DaemonLine::said, this, [this](const FromDaemon &message) {
        if (const auto *order = std::get_if<ToServices>(&message))
            std::visit([this](const auto &one) { take(one); }, *order);
    });
}

void ServicesHost::listenToServices()
{
    connect(&m_services, &Services::said, this, [this](const drivers::News &news) {
        if (const auto *report = drivers::newsOf<mastership::ServiceReport>(news))
            std::visit([this](const auto &one) { note(one); }, *report);
        if (const auto *alarm = drivers::newsOf<drivers::AlarmChanged>(news))
            return setAlarm(alarm->code, alarm->what);
        if (const auto *result = drivers::newsOf<drivers::CheckRan>(news))
            m_checks[result->driver] = *result;
        if (drivers::newsOf<drivers::DrainMessage>(news))
            m_drainExpiry.setRemainingTime(2 * drivers::kDrainSilenceTimeout);
        m_line.say(news);
        if (!drivers::newsOf<drivers::FreshExamined>(news))
            return;
        m_isExamining = false;
        if (std::exchange(m_isExamineAsked, false))
            take(ExamineFresh{});
    });
}

void ServicesHost::note(const mastership::DriverFailed &failure)
{
    m_isChecked = false;
    m_failures[failure.driver] = failure;
}

void ServicesHost::note(const mastership::ServiceEnded &report)
{
    if (report.token != m_token)
        return;
    m_token = {};
    m_isStarted = m_isChecked = false;
    m_failures.clear();
}

void ServicesHost::greet(Begin begin)
{
    m_wasUp = false;
    m_leaving.reset();
    begin.memory = m_memory;
    begin.active = m_token;
    m_line.say(begin);
    tellWhatIsKnown();
}

void ServicesHost::follow(const config::Config &config)
{
    m_machines.load(config);
    if (m_said)
        take(*m_said);
}

void ServicesHost::setAlarm(const QString &code, const control::AlarmMessage &what)
{
    if (what.isEmpty())
        m_alarms.erase(code);
    else
        m_alarms[code] = what;
    m_line.say(drivers::AlarmChanged{code, what});
}

void ServicesHost::tellWhatIsKnown()
{
    m_line.say(drivers::Rows{m_services.drivers()});
    using mastership::ServiceReport;
    for (const auto &[driver, result] : m_checks)
        m_line.say(result);
    if (m_cleanUp)
        m_line.say(ServiceReport(*m_cleanUp));
    if (m_examined)
        m_line.say(ServiceReport(*m_examined));
    if (m_copies && m_token != Term{})
        m_line.say(ServiceReport(*m_copies));
    for (const auto &[code, what] : m_alarms)
        m_line.say(drivers::AlarmChanged{code, what});
    for (const auto &[driver, failure] : m_failures)
        m_line.say(ServiceReport(failure));
    if (m_isChecked)
        m_line.say(ServiceReport(mastership::ServiceChecked{}));
    if (m_isSuspendable)
        m_line.say(ServiceReport(drivers::SuspendableChanged{true}));
    if (m_isGuardSilent)
        m_line.say(ServiceReport(mastership::GuardSilenceChanged{true}));
}

bool ServicesHost::isSettled() const
{
    return m_token == Term{} || m_isStarted;
}

bool ServicesHost::isQuiet() const
{
    const auto memory = election::IncarnationMemory::decode(std::as_bytes(std::span(m_memory)));
    return m_wasUp && !m_leaving && isSettled() && memory
        && memory->unfinished == election::IncarnationMemory::Unfinished::Nothing;
}

void ServicesHost::take(const Order &order)
{
    const Kind kind = order.command.kind;
    if (order.command.token == Term{} || kind < Kind::Start || kind > Kind::Resume)
        return; // Nobody wins that one, and what runs under it would not count.
    if (kind == Kind::Start)
        m_token = order.command.token;
    if (kind != Kind::Reassert) {
        const bool wasSuspended
            = std::exchange(m_isSuspended, kind == Kind::Suspend && m_isStarted);
        m_isStarted = kind == Kind::Resume && wasSuspended;
    }
    election::ServiceCommand command = order.command;
    command.deadline = bounded(command.deadline);
    // They go into the environment of commands, which must not be too large for a stop.
    command.reason = QString::fromStdString(command.reason).left(kReasonMax).toStdString();
    const auto nameIn = [](const QString &text) { return isName(text) ? text : QString(); };
    m_services.carryOut(command, {nameIn(order.master), nameIn(order.previousMaster)});
}

/// A daemon that was taken over must not keep a service for ever.
Instant ServicesHost::bounded(Instant deadline) const
{
    return m_lease ? std::min(deadline, clusterNow() + *m_lease) : deadline;
}

void ServicesHost::take(const MoveDeadline &order)
{
    m_services.moveDeadline({order.moved.token, bounded(order.moved.deadline)});
}

void ServicesHost::take(const Restart &order)
{
    for (const std::string &driver : order.drivers) {
        if (const auto failed = m_failures.find(driver); failed != m_failures.end())
            failed->second.isRestarting = true;
    }
    m_services.restart(order.drivers);
}

void ServicesHost::take(const drivers::DriverOrder &order)
{
    if (const auto *topology = std::get_if<drivers::Topology>(&order))
        return take(*topology);
    // The names become part of SQL statements.
    if (const auto *rule = std::get_if<drivers::CommitRule>(&order); rule
        && !std::ranges::all_of(rule->members, [](const QString &name) { return isName(name); })) {
        qCCritical(lcDaemon, "the daemon sent an invalid synchronous replica name -> ignored");
        return;
    }
    if (const auto *pause = std::get_if<drivers::Pause>(&order))
        m_isPaused = pause->isOn;
    m_services.tell(order);
}

void ServicesHost::take(const drivers::Topology &said)
{
    m_said = said;
    const std::optional<drivers::Topology> known = m_machines.confirm(said);
    if (!known) {
        qCCritical(lcDaemon, "the daemon sent an invalid list of machines -> ignored");
        return;
    }
    const QString stranger = known->master == said.master ? QString() : said.master;
    const control::AlarmMessage what = stranger.isEmpty()
        ? QString()
        : control::AlarmMessage{
            u"%1 is master, but cluster.machines does not list it here, so its data are "
            u"not copied to this machine"_s.arg(stranger),
            u"add it, then run 'clustd reload'"_s};
    if (m_alarms.contains(kStrangeMaster) || !what.isEmpty())
        setAlarm(kStrangeMaster, what);
    m_services.tell(*known);
}

void ServicesHost::take(const ExamineFresh &)
{
    // Programs are started for it: one look at a time, however often it is asked for.
    if (std::exchange(m_isExamining, true)) {
        m_isExamineAsked = true;
        return;
    }
    // Nobody asks where the file has errors.
    m_services.examineFresh(m_freshDrivers().value_or(std::vector<drivers::DriverConfig>()));
}

void ServicesHost::take(const TakeDrivers &)
{
    const auto drivers = m_latestDrivers();
    if (drivers && m_services.reconfigure(*drivers))
        Q_EMIT driversTaken();
    else
        qCCritical(lcDaemon, "the daemon requested a rejected driver configuration -> ignored");
}

} // namespace clustd::runner
